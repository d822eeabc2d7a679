/**
 * Checks that all state machines return the same result for the command at each index. This detects
 * divergence at the first command that exposes it, before the final state comparison.
 */
import type { InvariantChecker } from "@raftarium/checker";
import type { KvResult } from "@raftarium/kv";
import { isSessionNotice } from "@raftarium/node";
import type { SessionNotice } from "@raftarium/node";

/** Receives the results and states of every node's state machine. */
export interface MachineWatch {
  answered(nodeId: number, index: number, result: KvResult | SessionNotice): void;
  /**
   * Called with the state after applying `index`. Null disables the comparison, which is expensive.
   */
  readonly stands: ((nodeId: number, index: number, snapshot: Iterable<Uint8Array>) => void) | null;
}

export function createAgreement(checker: InvariantChecker): MachineWatch {
  /** The first result reported for each index, and the node that reported it. */
  const first: (Answer | undefined)[] = [];
  return {
    stands: null,
    answered(nodeId, index, result) {
      const answer = answerOf(nodeId, result);
      const other = (first[index] ??= answer);
      const isSame = other.what === answer.what && other.isUndone === answer.isUndone;
      if (isSame && other.revision === answer.revision) return;
      checker.report({
        invariant: "state-machine safety",
        explanation:
          `node ${nodeId} returns "${textOf(answer)}" for the command at index ${index}, ` +
          `but node ${other.nodeId} returns "${textOf(other)}": their states differ`,
        nodeIds: [nodeId, other.nodeId],
      });
    },
  };
}

/**
 * A comparable summary of a result. It holds raw fields because formatting every result is slow.
 */
interface Answer {
  readonly nodeId: number;
  readonly what: string;
  readonly revision: number | null;
  readonly isUndone: boolean;
}

function answerOf(nodeId: number, result: KvResult | SessionNotice): Answer {
  if (isSessionNotice(result)) {
    return { nodeId, what: `session ${result.session}`, revision: null, isUndone: false };
  }
  if (!result.ok) return { nodeId, what: result.message, revision: null, isUndone: false };
  const { kind, revision } = result.response;
  const isUndone = result.response.kind === "txn" && !result.response.succeeded;
  return { nodeId, what: kind, revision, isUndone };
}

/** Formats a result, for example as `txn at revision 7, comparison failed`. */
function textOf({ what, revision, isUndone }: Answer): string {
  if (revision === null) return what;
  return `${what} at revision ${revision}${isUndone ? ", comparison failed" : ""}`;
}
