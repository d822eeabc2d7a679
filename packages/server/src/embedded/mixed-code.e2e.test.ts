/** Tests acknowledgments while a release that has not raised its version runs on some members. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ReplicaCoordinator } from "@raftarium/state-machine/replica";
import { defineStateMachine } from "@raftarium/state-machine";
import { importUserModule } from "@raftarium/system/user-module";
import { expect, test, vi } from "vitest";
import { SLOW_HOST_TIMING, expectRaftError, singleNodeOptions } from "../testing/embedded.ts";
import { startCluster } from "./index.ts";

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

/** Starts a cluster in which only node 1, the leader, has the given definition or module. */
async function startRollout(nodes: number, leaders: unknown, others: unknown = older) {
  const stateMachine = others as typeof older;
  const cluster = await startCluster({ nodes, stateMachine, timing: SLOW_HOST_TIMING });
  await cluster.restart(1, { stateMachine: leaders as typeof older });
  await cluster.node(1).propose("deposit");
  await (await cluster.leader()).transferLeadership(1);
  await cluster.node(1).waitForLeader();
  return cluster;
}

test("a leader with newer code does not acknowledge a command that the majority rejects", async () => {
  using _warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  await using cluster = await startRollout(3, newer);
  expect(await cluster.node(1).propose("deposit")).toBe(2);
  expect(await expectRaftError(cluster.node(1).propose("bonus"))).toMatchObject({
    code: "diverged",
    outcome: "unknown",
  });
  expect(await cluster.node(2).query()).toEqual({ total: 2 });
});

test("a leader with newer code does not acknowledge a command on which the voters are tied", async () => {
  using _warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  await using cluster = await startRollout(2, newer);
  const controller = new AbortController();
  cluster.node(1).once("tied", () => controller.abort());
  const proposal = cluster.node(1).propose("bonus", { signal: controller.signal });
  expect(await expectRaftError(proposal)).toMatchObject({ outcome: "unknown" });
});

test("a leader with the same code as the others acknowledges without their outcomes", async () => {
  await using cluster = await startRollout(3, defineStateMachine({ ...older }));
  await cluster.node(1).propose("deposit");
  using _poll = vi.spyOn(ReplicaCoordinator.prototype, "poll").mockReturnValue();
  expect(await cluster.node(1).propose("deposit")).toBe(3);
});

test("a leader does not acknowledge a command that only a helper in its module knows", async () => {
  using _warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  const [olderFile, newerFile] = [writeModule("deposit: 1"), writeModule("deposit: 1, bonus: 100")];
  await using cluster = await startRollout(3, newerFile, olderFile);
  const proposal = cluster.node(1).propose("bonus");
  expect(await expectRaftError(proposal)).toMatchObject({ outcome: "unknown" });
  expect(await cluster.node(2).query()).toEqual({ total: 1 });
});

test("a node that loads a module has the same code as one that is given its definition", async () => {
  const file = writeModule("deposit: 1");
  const { default: definition } = await importUserModule(file);
  await using cluster = await startRollout(3, file, definition);
  await cluster.node(1).propose("deposit");
  using _poll = vi.spyOn(ReplicaCoordinator.prototype, "poll").mockReturnValue();
  expect(await cluster.node(1).propose("deposit")).toBe(3);
});

/** Returns the path of a new module whose `apply` looks its commands up in a table. */
function writeModule(amounts: string): string {
  const file = join(singleNodeOptions().dataDir, "bank.mjs");
  writeFileSync(
    file,
    `import { defineStateMachine } from "raftarium/server";
    const amounts = { ${amounts} };
    export default defineStateMachine({
      name: "bank",
      initial: () => ({ total: 0 }),
      apply(state, type) {
        if (!(type in amounts)) throw new Error("unknown command");
        state.total += amounts[type];
        return state.total;
      },
    });`,
  );
  return file;
}
