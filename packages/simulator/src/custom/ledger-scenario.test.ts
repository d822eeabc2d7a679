/** Tests that the ledger's members imitate only the releases that could have applied their logs. */
import { CLUSTER_VERSION, LATEST_CLUSTER_VERSION } from "@raftarium/node";
import { expect, test, vi } from "vitest";
import { createRng } from "../base/rng.ts";
import { LedgerScenario } from "./ledger-scenario.ts";

test.for([CLUSTER_VERSION.plain, LATEST_CLUSTER_VERSION])(
  "a member that has applied cluster version %i imitates the oldest release that has it",
  (clusterVersion) => {
    // With these choices, the scenario begins at the oldest release.
    const scenario = new LedgerScenario({
      ...createRng(1),
      happens: () => true,
      pick: (items) => items[0]!,
    });
    scenario.checks = { watch() {} } as never;
    const coordinator = {
      poll: (_request: object, reply: (report: object) => void) =>
        reply({ clusterVersion: LATEST_CLUSTER_VERSION }),
    };
    const replica = { state: { clusterVersion }, verifier: {}, listeners: new Set() };
    scenario.onStarted({ node: { propose() {} }, coordinator, replica } as never);
    const reply = vi.fn<(report: object) => void>();
    coordinator.poll({}, reply);
    expect(reply).toHaveBeenCalledWith({ clusterVersion });
  },
);
