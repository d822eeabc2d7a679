/** Tests membership changes without `peerTls`, where each certificate names only its own host. */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectNodes } from "@raftarium/client/connect";
import { createAuthority } from "@raftarium/certificates/testing";
import { defineStateMachine } from "@raftarium/state-machine";
import { Cluster } from "@raftarium/protocol/etcd";
import { freePorts } from "@raftarium/supervisor";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import type { StartOptions } from "../embedded/index.ts";
import { HostedNode } from "../embedded/node.ts";
import { EXPECT_POLL_OPTIONS as POLL, SLOW_HOST_TIMING } from "../testing/embedded.ts";

const stateMachine = defineStateMachine({
  name: "counter",
  initial: () => ({ total: 0 }),
  apply(state, amount: number): number {
    state.total += amount;
    return state.total;
  },
});

async function createHosts() {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-peer-tls-"));
  const authority = createAuthority(directory);
  const ports = await freePorts(4);
  const addressOf = (host: number): string => `127.0.0.${host + 1}:${ports[host - 1]}`;
  const warnings: string[] = [];
  /** The nodes that keep their connections, but receive no Raft messages. */
  const lagging = new Set<number>();
  const ignore = (): void => undefined;
  const warn = (...parts: unknown[]): void => void warnings.push(JSON.stringify(parts));
  /** Starts node `id` on the host with the same number, unless `host` names another one. */
  async function start(id: number, options: Partial<StartOptions>, host = id) {
    const profile = {
      hosts: [`127.0.0.${host + 1}`],
      usages: ["serverAuth", "clientAuth"],
    } as const;
    const settings = {
      cluster: "test",
      id,
      listen: addressOf(host),
      dataDir: join(directory, `node-${id}`),
      tls: { ...authority.issue(`host-${host}`, profile), trustedCaFile: authority.file },
      timing: SLOW_HOST_TIMING,
      logger: { info: ignore, warn, error: warn },
      ...options,
      stateMachine,
    };
    const node = await HostedNode.start(settings, () => lagging.has(id));
    onTestFinished(() => node.stop());
    return node;
  }
  const peersAt = (...hosts: number[]) =>
    hosts.map((host, at) => ({ id: at + 1, address: addressOf(host) }));
  const found = () =>
    Promise.all([1, 2, 3].map((id) => start(id, { peers: peersAt(1, 2, 3), bootstrap: true })));
  const tls = { ...authority.client("operator"), trustedCaFile: authority.file };
  return { addressOf, peersAt, start, found, lagging, warnings, tls };
}

beforeEach(({ skip }) => {
  skip(process.platform !== "linux", "other systems have only 127.0.0.1 by default");
});

test.each(["down", "lagging"])(
  "a node joins without `peers`, and a node that was %s follows it as the leader",
  async (state) => {
    const { addressOf, peersAt, start, found, lagging } = await createHosts();
    const nodes = await found();
    const [first, , third] = nodes;
    async function handOver(target: HostedNode): Promise<void> {
      const attempt = async (): Promise<string> => {
        const leader = nodes.find((node) => node.status().role === "leader");
        if (leader !== target) await leader?.transferLeadership(target.id);
        return target.status().role;
      };
      await expect.poll(attempt, POLL).toBe("leader");
    }
    await third!.propose(1);
    // The first message on a stream repeats the Hello, so node 3 uses its streams before the join.
    await handOver(third!);
    await handOver(first!);
    if (state === "down") await third!.stop();
    else lagging.add(3);
    await first!.propose(1);
    const fourth = await start(4, { join: addressOf(1) });
    await expect.poll(() => fourth.status().role, POLL).toBe("follower");
    await handOver(fourth);
    lagging.clear();
    const returned = state === "down" ? await start(3, { peers: peersAt(1, 2, 3) }) : third!;
    expect(await returned.propose(1)).toBe(3);
  },
);

test("a moved node is refused with advice, until `member update` names its host", async () => {
  const { addressOf, peersAt, start, found, warnings, tls } = await createHosts();
  const [first, , third] = await found();
  await third!.propose(1);
  await third!.stop();
  await first!.propose(1);
  const moved = await start(3, { peers: peersAt(1, 2, 4) }, 4);
  await expect.poll(() => warnings.join(), POLL).toMatch(/CN=host-4 .*member update/);
  // The files of the other nodes stay stale.
  const { client, close } = connectNodes([addressOf(1)], { tls, timeoutMs: POLL.timeout });
  onTestFinished(close);
  const update = { ID: 3n, peerURLs: [`https://${addressOf(4)}`] };
  expect(await client.call(Cluster.method.memberUpdate, update)).toMatchObject({
    outcome: "ok",
  });
  await expect
    .poll(() => moved.status().members[2], POLL)
    .toMatchObject({ address: addressOf(4), isLearner: false });
  expect(await moved.propose(1)).toBe(3);
});
