/** Tests the check of backtracking with a delayed rejection, which seeds rarely produce. */
import type { RaftOptions } from "@raftarium/raft";
import { append, appendResponse } from "@raftarium/raft/testing";
import { expect, test } from "vitest";
import type { NodeCauseMonitor } from "@raftarium/sim-environment/checks/monitor";
import { CoreStep, type CoreView } from "../core-invariants/core-step.ts";
import { ReplicationChecks } from "./replication-checks.ts";

test.each([
  { nextIndex: 5, expected: [] },
  { nextIndex: 4, expected: ["no time lost"] },
])(
  "a leader that ignores a hint and lowers nextIndex from 6 to $nextIndex violates $expected",
  ({ nextIndex, expected }) => {
    const peers = new Map([[2, { matchIndex: 1, nextIndex: 6 }]]);
    const core = { commitIndex: 0, peers, log: { term: () => 1 } } as unknown as CoreView;
    const violated: string[] = [];
    const monitor = {
      run: { checker: { commitIndex: 0 } },
      fail: (invariant: string) => violated.push(invariant),
    } as unknown as NodeCauseMonitor;
    const step = new CoreStep(core);
    const options = { recovered: { snapshot: null } } as RaftOptions;
    const checks = new ReplicationChecks(core, step, options, monitor);

    const rejection = { success: false, rejectedIndex: 8, hintIndex: 7, hintTerm: 1 };
    step.begin(core, { kind: "message", from: 2, message: appendResponse(1, rejection) });
    const entry = { index: nextIndex, term: 1, kind: "no-op", data: new Uint8Array(0) } as const;
    checks.onSend(2, append(1, [nextIndex - 1, 1], [entry]));
    expect(violated).toEqual(expected);
  },
);
