/**
 * Checks that all state machines answer the command at an index alike. So a machine with a
 * different state is found at the first command that shows it, and not only when the states are
 * compared at the end.
 */
import type { InvariantChecker } from "@raftarium/checker";
import type { KvResult } from "@raftarium/kv";
import { isSessionNotice } from "@raftarium/node";
import type { SessionNotice } from "@raftarium/node";

/** Hears what the state machines of all nodes do. */
export interface MachineWatch {
  answered(nodeId: number, index: number, result: KvResult | SessionNotice): void;
  /**
   * The machine has applied everything up to `index`. null: states are not compared, because that
   * takes long.
   */
  readonly stands: ((nodeId: number, index: number, snapshot: Iterable<Uint8Array>) => void) | null;
}

export function createAgreement(checker: InvariantChecker): MachineWatch {
  /** What was answered first at each index, and by whom. */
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
          `node ${nodeId} answers the command at index ${index} with "${textOf(answer)}", ` +
          `but node ${other.nodeId} with "${textOf(other)}": their states differ`,
        nodeIds: [nodeId, other.nodeId],
      });
    },
  };
}

/** Numbers and words that are there already: to put them together at each command takes long. */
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

/** `txn at revision 7, not done`. */
function textOf({ what, revision, isUndone }: Answer): string {
  if (revision === null) return what;
  return `${what} at revision ${revision}${isUndone ? ", not done" : ""}`;
}
