/** Reports invariant violations that concern a single node. */
import type { InvariantChecker, Violation } from "@raftarium/checker";

/** Reports a violation. The text is prefixed with "node N", so it should begin with a verb. */
export type NodeReport = (invariant: Violation["invariant"], what: string) => void;

export function reportOf(checker: InvariantChecker, nodeId: number): NodeReport {
  return (invariant, what) =>
    checker.report({ invariant, explanation: `node ${nodeId} ${what}`, nodeIds: [nodeId] });
}
