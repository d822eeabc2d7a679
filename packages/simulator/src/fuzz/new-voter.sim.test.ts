/** Shows the limit that the fault model in docs/internals/safety.md states for a directly added voter. */
import { expect, test } from "vitest";
import { RELIABLE_NETWORK } from "@raftarium/sim-environment/base/swarm-settings";
import { DEFAULT_NODE_SETTINGS } from "@raftarium/sim-cluster/settings";
import type { FaultAction, InjectedFault } from "../base/faults.ts";
import { simulate } from "./simulation.ts";

function during(fromSeconds: number, untilSeconds: number, deed: FaultAction): InjectedFault {
  return { fault: "crash", atUs: fromSeconds * 1e6, untilUs: untilSeconds * 1e6, deed };
}

function crash(nodeId: number): FaultAction {
  return { kind: "crash", victims: [{ nodeId, restartUs: 0 }] };
}

/** Returns the first violation of a run in which voter 4 replaces node 3, and later loses its disk. */
function runWithNode2DownAt(seconds: number) {
  const schedule = [
    during(2, 2, { kind: "members", joining: [4], leaving: [3], atOnce: true }),
    during(2, 5, crash(4)),
    during(3.9, 10, crash(3)),
    during(seconds, 8, crash(2)),
    during(7, 10, crash(1)),
    during(7, 7, { kind: "lost directory", nodeId: 4, newId: 5 }),
  ].toSorted((left, right) => left.atUs - right.atUs);
  const overrides = {
    ...DEFAULT_NODE_SETTINGS,
    network: RELIABLE_NETWORK,
    checkQuorum: true,
    lateFounderUs: 0,
    clientCount: 1,
  };
  return simulate({ seed: 1, nodeCount: 3, seconds: 12, overrides, schedule }).violation;
}

test("a wiped voter is excluded by a node that has stored its directory id", () => {
  expect(runWithNode2DownAt(6.5)).toBeNull();
});

test("a wiped voter elects a node that has been down since before that voter's first start", () => {
  expect(runWithNode2DownAt(4)?.explanation).toMatch(/^node 2 .* no quorum of \(voters 1 2 4\)/);
});
