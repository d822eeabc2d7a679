/**
 * Checks that all state machines return the same result for the command at each index. This detects
 * divergence at the first command that exposes it, before the final state comparison.
 */
import type { InvariantChecker } from "@raftarium/checker";
import type { KvResult } from "@raftarium/kv";
import { isSessionNotice, type SessionNotice } from "@raftarium/node";

/** Receives the results and states of every node's state machine. */
export interface StateMachineObserver {
  onResult(nodeId: number, index: number, result: KvResult | SessionNotice): void;
  /**
   * Called with a node's state after it applies `index`. If this callback is null, the expensive
   * comparison of states is disabled.
   */
  readonly onState:
    | ((nodeId: number, index: number, snapshot: Iterable<Uint8Array>) => void)
    | null;
}

export function createAgreementChecker(checker: InvariantChecker): StateMachineObserver {
  /** The first result reported for each index, and the node that reported it. */
  const first: (ResultSummary | undefined)[] = [];
  return {
    onState: null,
    onResult(nodeId, index, result) {
      const summary = summarize(nodeId, result);
      first[index] ??= summary;
      const other = first[index];
      const isSame = other.label === summary.label && other.isFailedTxn === summary.isFailedTxn;
      if (isSame && other.revision === summary.revision) return;
      checker.report({
        invariant: "state-machine safety",
        explanation:
          `node ${nodeId} returns "${formatSummary(summary)}" for the command at index ${index}, ` +
          `but node ${other.nodeId} returns "${formatSummary(other)}": their states differ`,
        nodeIds: [nodeId, other.nodeId],
      });
    },
  };
}

/**
 * A comparable summary of a result. It holds raw fields because formatting every result is slow.
 */
interface ResultSummary {
  readonly nodeId: number;
  readonly label: string;
  readonly revision: number | null;
  readonly isFailedTxn: boolean;
}

function summarize(nodeId: number, result: KvResult | SessionNotice): ResultSummary {
  if (isSessionNotice(result)) {
    return { nodeId, label: `session ${result.session}`, revision: null, isFailedTxn: false };
  }
  if (!result.ok) return { nodeId, label: result.message, revision: null, isFailedTxn: false };
  const { kind, revision } = result.response;
  const isFailedTxn = result.response.kind === "txn" && !result.response.succeeded;
  return { nodeId, label: kind, revision, isFailedTxn };
}

/** Formats a result, for example as `txn at revision 7, comparison failed`. */
function formatSummary({ label, revision, isFailedTxn }: ResultSummary): string {
  if (revision === null) return label;
  return `${label} at revision ${revision}${isFailedTxn ? ", comparison failed" : ""}`;
}
