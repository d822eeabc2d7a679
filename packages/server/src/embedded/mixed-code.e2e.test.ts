/** Tests acknowledgments while the members run different code. */
import crypto from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { defineStateMachine } from "@raftarium/state-machine";
import { expect, test, vi } from "vitest";
import { SLOW_HOST_TIMING, expectRaftError, singleNodeOptions } from "../testing/embedded.ts";
import { startCluster, startNode } from "./index.ts";

const older = defineStateMachine({
  name: "bank",
  initial: () => ({ total: 0 }),
  apply(state, type: string) {
    if (type !== "deposit") throw new Error("unknown command");
    state.total += 1;
    return state.total;
  },
});
const newer = defineStateMachine({
  name: older.name,
  initial: older.initial,
  apply: (state, type: string) => (state.total += type === "bonus" ? 100 : 1),
});

test("a command that only the leader's code knows keeps its changes after that leader is lost", async () => {
  await using cluster = await startCluster({ stateMachine: older, timing: SLOW_HOST_TIMING });
  await cluster.restart(1, { stateMachine: newer });
  await cluster.node(1).propose("deposit");
  await (await cluster.leader()).transferLeadership(1);
  await cluster.node(1).waitForLeader();
  expect(await cluster.node(1).propose("bonus")).toBe(101);
  await cluster.crash(1);
  await cluster.restart(2);
  expect(await cluster.node(2).propose("deposit")).toBe(102);
  const rejection = await expectRaftError(cluster.node(2).propose("bonus"));
  expect(rejection).toMatchObject({ code: "rejected", outcome: "failed" });
  await (await cluster.restart(1)).query();
  expect(cluster.nodes.map((node) => node.status().divergedIndex)).toEqual([null, null, null]);
});

const ids = defineStateMachine({
  name: "ids",
  initial: () => ({ byId: new Map<string, number>() }),
  apply(state, _: null, { index }) {
    state.byId.set(crypto.randomUUID(), index);
    return index;
  },
});

test("a restart rebuilds random values without running apply", async () => {
  await using cluster = await startCluster({ stateMachine: ids, timing: SLOW_HOST_TIMING });
  await cluster.node(1).propose(null);
  const expected = await cluster.node(1).query();
  const apply: typeof ids.apply = () => expect.fail("apply has run");
  const broken = defineStateMachine({ ...ids, apply });
  for (const id of [1, 2, 3]) {
    const node = await cluster.restart(id, { stateMachine: broken });
    expect(await node.query()).toEqual(expected);
  }
});

test("context.index is the index of the applied event, and rises across a restore", async () => {
  await using node = await startNode({ ...singleNodeOptions(), stateMachine: ids });
  await node.propose(null);
  const applied: number[] = [];
  node.on("applied", ({ index }) => void applied.push(index));
  const indexes = await Promise.all(Array.from({ length: 100 }, () => node.propose(null)));
  expect(applied).toEqual(indexes);
  expect(new Set(indexes).size).toBe(100);
  const restoreFrom = join(singleNodeOptions().dataDir, "backup");
  await node.backup(restoreFrom);
  const metadata = JSON.parse(readFileSync(restoreFrom, "utf8").split("\n")[0]!);
  expect([metadata.index, node.status().appliedIndex < 100]).toEqual([indexes.at(-1), true]);
  await using restored = await startNode({
    ...singleNodeOptions(),
    stateMachine: ids,
    restoreFrom,
  });
  expect(await restored.propose(null)).toBeGreaterThan(indexes.at(-1)!);
});

test("a leader whose migration differs runs no command on its state", async () => {
  using _warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  const upgraded = (total: number) =>
    defineStateMachine({ ...older, version: 2, previous: older, migrate: () => ({ total }) });
  const timing = {
    ...SLOW_HOST_TIMING,
    electionTimeoutMinMs: 60_000,
    electionTimeoutMaxMs: 90_000,
  };
  await using cluster = await startCluster({ stateMachine: older, timing });
  await cluster.node(1).propose("deposit");
  await cluster.node(1).transferLeadership(2);
  const odd = await cluster.restart(1, { stateMachine: upgraded(500) });
  await cluster.node(2).transferLeadership(1);
  const first = new Promise((resolve) =>
    odd.on("version", ({ version }) => version === 2 && resolve(odd.propose("deposit"))),
  );
  for (const id of [2, 3]) await cluster.restart(id, { stateMachine: upgraded(10) });
  expect(await first).toBe(11);
  expect(odd.status().divergedIndex).not.toBeNull();
});
