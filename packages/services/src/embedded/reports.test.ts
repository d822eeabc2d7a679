import { CLUSTER_VERSION, type StateMachine } from "@raftarium/node";
import { Replica } from "@raftarium/state-machine/replica";
import { expect, test, vi } from "vitest";
import { disputeText, observeDivergence } from "./reports.ts";

const BYTE = Uint8Array.of(1);

function replicaOf(members: Partial<StateMachine> = {}): Replica {
  const machine = { apply: () => ({ result: BYTE, changes: [] }), ...members } as StateMachine;
  const replica = new Replica(machine, { nodeId: 1, isDefined: false, monotonicMs: () => 0 });
  replica.adoptBackup(1, 1, 0);
  return replica;
}

test("a dispute names the node that acknowledged the commands", () => {
  const replica = replicaOf();
  replica.acknowledge(1);
  expect(disputeText(1, replica, { firstIndex: 1, lastIndex: 2 })).toMatch(/^node 1 returned/);
  expect(disputeText(1, replica, { firstIndex: 2, lastIndex: 2 })).not.toContain("node 1");
});

test("a dispute names the node that acknowledged the commands before its state was replaced", () => {
  const replica = replicaOf({ stateHash: () => 1 });
  const { health, disputes } = replica;
  replica.state.clusterVersion = CLUSTER_VERSION.stateHashes;
  const range = { firstIndex: 1, lastIndex: 1 };
  replica.acknowledge(1);
  health.markDiverged(1, 1);
  disputes.abandon(true);
  disputes.record(range);
  expect(disputeText(1, replica, range)).toMatch(/^node 1 returned/);
});

test("observers learn of a tie once, and then of its end", () => {
  const [replica, observe, onTimeAdvance] = [replicaOf(), vi.fn(), vi.fn()];
  const node = { observe, configuration: () => ({ voters: [1, 2] }) };
  observeDivergence(replica, node as never, { onTimeAdvance, viewsSent: () => 1 });
  const [tick] = onTimeAdvance.mock.lastCall as [() => void];
  for (replica.state.tiedIndex of [0, 5, 5, 0, 0]) tick();
  const explanation: unknown = expect.stringContaining("nodes 1, 2 to agree");
  const report = { kind: "invariant-violated", invariant: "determinism", explanation };
  expect(observe.mock.calls).toEqual([[report], [{ ...report, hasEnded: true }]]);
});
