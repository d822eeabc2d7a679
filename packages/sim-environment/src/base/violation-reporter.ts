/** Reports invariant violations that concern a single node. */
import type { InvariantChecker, Violation } from "@raftarium/checker";

/** Reports a violation. The text is prefixed with "node N", so it should begin with a verb. */
export type ViolationReporter = (invariant: Violation["invariant"], detail: string) => void;

export function createViolationReporter(
  checker: InvariantChecker,
  nodeId: number,
): ViolationReporter {
  return (invariant, detail) =>
    checker.report({ invariant, explanation: `node ${nodeId} ${detail}`, nodeIds: [nodeId] });
}
