/** Tests the command that founds several local nodes, and the refusal that prints it. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readFounders } from "@raftarium/server/data-dir/founders";
import { startNode } from "@raftarium/server/embedded";
import { expect, test } from "vitest";
import { bootstrapFiles, describeFounding } from "./founding.ts";

/** Writes the files of three nodes. No test lets them reach each other. */
function createFiles(host = "127.0.0.1") {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-founding-"));
  const peers = [1, 2, 3].map((id) => ({ id, address: `${host}:${id}` }));
  const settings = peers.map(({ id }) => {
    const dataDir = join(directory, `data${id}`);
    return { cluster: "c", id, listen: "127.0.0.1:0", dataDir, peers };
  });
  const files = settings.map((each) => {
    const file = join(directory, `node${each.id}.yaml`);
    writeFileSync(file, JSON.stringify({ ...each, log: { level: "silent" } }));
    return file;
  });
  return { settings, files };
}

test("an empty directory of several voters starts only after the bootstrap", async () => {
  const { settings, files } = createFiles();
  await expect(startNode(settings[1]!)).rejects.toThrow("pass bootstrap: true");
  await bootstrapFiles(files);
  await using node = await startNode(settings[1]!);
  expect(node.status().members).toHaveLength(3);
});

test("the refusal's last line, which an agent reports, warns about lost data before it advises a bootstrap", () => {
  const args = [join(import.meta.dirname, "main.ts"), "--config", createFiles().files[0]!];
  const { stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  expect(stderr.trimEnd().split("\n").at(-1)).toMatch(
    /replace the member.* Only if the cluster is new, .* --bootstrap /,
  );
});

test("no directory is bootstrapped if one of them has a member's data", async () => {
  const { settings, files } = createFiles();
  {
    await using node = await startNode({ ...settings[2]!, peers: settings[2]!.peers.slice(2) });
    await expect.poll(() => node.status().isLeader, { timeout: 60_000 }).toBe(true);
  }
  await expect(bootstrapFiles(files)).rejects.toThrow("found a member's data");
  expect(readFounders(settings[0]!.dataDir)).toEqual({});
});

test("--check refuses a sole voter that has other members and may found a cluster, even while it runs", async () => {
  const { settings, files } = createFiles();
  const alone = { ...settings[0]!, peers: settings[0]!.peers.slice(0, 1) };
  function check(changes: object) {
    writeFileSync(files[0]!, JSON.stringify({ ...alone, ...changes }));
    const args = [join(import.meta.dirname, "main.ts"), "--config", files[0]!, "--check"];
    return spawnSync(process.execPath, args, { encoding: "utf8" });
  }
  writeFileSync(files[0]!, JSON.stringify(alone));
  await bootstrapFiles([files[0]!]);
  await using node = await startNode({ ...alone, bootstrap: false });
  expect(check({ bootstrap: true }).status).toBe(0);
  await node.addLearner({ id: 2, address: "127.0.0.2:1" });
  for (const { status, stderr } of [check({ bootstrap: true }), check({})]) {
    expect(stderr).toMatch(/other members \(2\).*set bootstrap: false/);
    expect(status).toBe(64);
  }
  expect(check({ bootstrap: false }).status).toBe(0);
  expect(check({ cluster: "other" }).stdout).toContain("cannot check whether the node has other");
});

test.each([
  ["peers", { peers: [{ id: 3, address: "127.0.0.1:3" }] }],
  ["cluster", { cluster: "other" }],
  ["stateMachine", { stateMachine: import.meta.filename }],
  ["id", { id: 1 }],
])("no directory is bootstrapped if one file has an unsuitable %s", async (key, changes) => {
  const { settings, files } = createFiles();
  writeFileSync(
    files[2]!,
    JSON.stringify({ ...settings[2], ...changes, log: { level: "silent" } }),
  );
  await expect(bootstrapFiles(files)).rejects.toThrow(new RegExp(`node3.yaml:\n  ${key}: .*node1`));
  expect(existsSync(settings[0]!.dataDir)).toBe(false);
});

test("the founders' files may list their peers in any order", async () => {
  const { settings, files } = createFiles();
  const peers = settings[2]!.peers.toReversed();
  writeFileSync(files[2]!, JSON.stringify({ ...settings[2], peers, log: { level: "silent" } }));
  expect(await bootstrapFiles(files)).toContain("Each node can start now");
});

test("the refusal names the files of all voters only if they are local and belong together", () => {
  const { settings, files } = createFiles();
  expect(describeFounding(files[1]!)).toMatch(/ --bootstrap .*node1.*node2.*node3\.yaml'?$/);
  const ownCommand = / --config .*node2\.yaml'? --bootstrap$/;
  expect(describeFounding(createFiles("host").files[1]!)).toMatch(ownCommand);
  writeFileSync(files[2]!, JSON.stringify({ ...settings[2], cluster: "other" }));
  expect(describeFounding(files[1]!)).toMatch(ownCommand);
  rmSync(files[2]!);
  expect(describeFounding(files[1]!)).toMatch(ownCommand);
});
