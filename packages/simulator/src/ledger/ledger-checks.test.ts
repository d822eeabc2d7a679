/** Tests which lost commands the ledger's checks excuse. */
import { CLUSTER_VERSION } from "@raftarium/node";
import { Replica } from "@raftarium/state-machine/replica";
import { encodeValue } from "@raftarium/state-machine";
import { expect, test, vi } from "vitest";
import { LedgerChecks } from "./ledger-checks.ts";
import { createLedger } from "./ledger.ts";

test.each([
  ["reports a lost command of the diverged state", 3, 1],
  ["excuses a lost command of the uncompared state", 12, 0],
])("after a repair and then a snapshot, the check %s", (_result, index, violationCount) => {
  const report = vi.fn();
  const checks = new LedgerChecks({ checker: { report }, counts: new Set() } as never);
  checks.mayDiffer = true;
  const release = { version: 1, migration: "works", isRefactored: false, bug: null } as const;
  const machine = createLedger(release, () => false);
  const replica = new Replica(machine, { nodeId: 1, isDefined: true, monotonicMs: () => 0 });
  const { health, disputes, state } = replica;
  const leader = { nodeId: 1, machine, replica, node: { propose() {} } } as never;
  checks.watch(leader);
  Object.assign(state, { clusterVersion: CLUSTER_VERSION.stateHashes, commandIndex: 3 });
  replica.acknowledge(3);
  health.markDiverged(3, 3);
  disputes.abandon(true);
  health.markRepaired();
  state.commandIndex = 12;
  replica.acknowledge(12);
  disputes.abandon(false);

  const applied = { index, result: encodeValue(1), isConfirmed: false };
  checks.recordResult(leader, encodeValue({ id: 1, amount: 1 }), applied);
  checks.checkResponses(leader, [leader]);
  expect(report).toHaveBeenCalledTimes(violationCount);
});
