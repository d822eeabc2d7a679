/** Tests that the ledger's members imitate only the releases that could have applied their logs. */
import { CLUSTER_VERSION, LATEST_CLUSTER_VERSION } from "@raftarium/node";
import { expect, test } from "vitest";
import { imitateRelease } from "./ledger-scenario.ts";

test.for([CLUSTER_VERSION.plain, LATEST_CLUSTER_VERSION])(
  "a member that has applied cluster version %i imitates the oldest release that has it",
  (clusterVersion) => {
    const report = { clusterVersion: LATEST_CLUSTER_VERSION };
    expect(imitateRelease(report, CLUSTER_VERSION.plain, clusterVersion)).toEqual({
      clusterVersion,
    });
  },
);
