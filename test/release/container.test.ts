/** Tests the container image and compose.yaml by running them as a container engine would. */
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, expect, onTestFinished } from "vitest";
import { parse } from "yaml";
import { testUnless } from "../support/requirements.ts";
import { openNamespace, type Namespace } from "../e2e/network/namespace.ts";
import { openNetwork } from "../e2e/network/network.ts";
import { root } from "../e2e/package/external-project.ts";
import { eventually, type RunningProcess } from "../e2e/processes/spawn.ts";
import { Image, missingBuildPrerequisite } from "./container.ts";

const missing = missingBuildPrerequisite();
const directory = mkdtempSync(join(tmpdir(), "raftarium-container-"));
let image: Image;

beforeAll(() => {
  if (missing === undefined) image = new Image(directory);
});

const containerTest = testUnless(missing);

/** Waits for a container to exit with code 0 and returns its output. */
async function outputOf(container: RunningProcess): Promise<string> {
  expect(await container.ended, container.output()).toBe(0);
  return container.output();
}

async function curl(namespace: Namespace, ...args: readonly string[]): Promise<void> {
  await namespace.exec("curl", ["--silent", "--fail", "--output", "/dev/null", ...args]);
}

containerTest(
  "the playground container requires its token, passes the health check, runs as non-root and shuts down gracefully",
  async () => {
    const { config } = image;
    const namespace = await openNamespace();
    onTestFinished(() => namespace.close());
    const volume = image.volume(join(directory, "playground"));
    const playground = image.start(namespace, config.Cmd, [volume]);
    onTestFinished(async () => void (await image.stop(playground)));
    const address = await eventually(
      "the playground's address",
      () => /^Raftarium is ready at (\S+)$/m.exec(playground.output())?.[1],
      120_000,
    );
    await expect(curl(namespace, new URL(address).origin)).rejects.toThrow();
    await curl(namespace, "--location", "--cookie", "", address);
    const [, ...health] = config.Healthcheck.Test;
    expect(await outputOf(image.execute(namespace, health))).toContain("127.0.0.1:7101");
    expect(await outputOf(image.execute(namespace, ["id", "-u"]))).not.toBe("0\n");
    expect(await image.stop(playground)).toBe(0);
    expect(readFileSync(join(volume.source, "playground/members.json"), "utf8")).toContain("7101");
    await expect(outputOf(image.execute(namespace, health))).rejects.toThrow();
  },
);

interface Service {
  readonly command?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
}

interface Compose {
  readonly services: Readonly<Record<string, Service>>;
  readonly configs: Readonly<Record<string, { readonly content: string }>>;
}

containerTest("the three nodes of compose.yaml form one cluster", async () => {
  const compose = parse(readFileSync(join(root, "container/compose.yaml"), "utf8")) as Compose;
  const names = Object.keys(compose.configs);
  const network = await openNetwork(names.length);
  onTestFinished(() => network.close());
  const hosts = join(directory, "hosts");
  const lines = network.hosts.map(({ address }, index) => `${address} ${names[index]}\n`);
  writeFileSync(hosts, `127.0.0.1 localhost\n${lines.join("")}`);
  const hostsMount = { source: hosts, target: "/etc/hosts" };
  const starts = network.hosts.map(async ({ namespace }, index) => {
    const name = names[index] ?? "";
    const source = join(directory, `${name}.yaml`);
    writeFileSync(source, compose.configs[name]?.content ?? "");
    const mounts = [
      hostsMount,
      image.volume(join(directory, name)),
      { source, target: "/etc/raftarium.yaml" },
    ];
    const { command = [], environment } = compose.services[name] ?? {};
    await outputOf(image.start(namespace, [...command, "--bootstrap"], mounts, environment));
    return image.start(namespace, command, mounts, environment);
  });
  const nodes = await Promise.all(starts);
  for (const node of nodes) {
    onTestFinished(async () => void (await image.stop(node)));
    await eventually(
      "the node to start listening",
      () => /"event":"listening"/.exec(node.output()),
      120_000,
    );
  }
  const endpoints = names.map((name) => `${name}:7101`).join(",");
  const client = ["client", "--endpoints", endpoints];
  const runClient = (...args: readonly string[]): Promise<string> =>
    outputOf(image.start(network.outside.namespace, [...client, ...args], [hostsMount]));
  await runClient("put", "fruit", "pear");
  expect((await runClient("status")).match(/leader|follower/g)?.toSorted()).toEqual([
    "follower",
    "follower",
    "leader",
  ]);
  expect(await image.stop(nodes[0] as RunningProcess)).toBe(0);
  expect(await runClient("get", "fruit")).toBe("pear\n");
});

containerTest("the image's build refuses several tarballs", async () => {
  writeFileSync(join(image.context, "raftarium-0.0.1.tgz"), "");
  expect(image.build).toThrow(
    "expected one tarball, found raftarium-0.0.0.tgz raftarium-0.0.1.tgz",
  );
});
