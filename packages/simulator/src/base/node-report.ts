import type { InvariantChecker, Violation } from "@raftarium/checker";

/** Says of one node what it has done wrong: it `goes by commit index 3, and was at 4`. */
export type NodeReport = (invariant: Violation["invariant"], what: string) => void;

export function reportOf(checker: InvariantChecker, nodeId: number): NodeReport {
  return (invariant, what) =>
    checker.report({ invariant, explanation: `node ${nodeId} ${what}`, nodeIds: [nodeId] });
}
