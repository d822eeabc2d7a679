/**
 * Checks that a restarted node has kept the persistent state (Figure 2) that its messages relied
 * on: its term, its vote and the entries that it acknowledged.
 */
import type { BodyOf, NodeView } from "@raftarium/observer";
import type { ViolationFacts } from "./violation.ts";

interface Promised {
  /** The highest term in any message that the node sent. */
  term: number;
  /** The node's last vote, for another node or for itself. */
  vote: { readonly term: number; readonly candidateId: number } | null;
  /** The highest index that the node acknowledged to a leader. */
  index: number;
}

/** A piece of persistent state that a node lost in a restart. */
export interface Forgotten {
  readonly did: string;
  readonly facts: ViolationFacts;
}

export class PromisesMade {
  readonly #byId = new Map<number, Promised>();

  #of(nodeId: number): Promised {
    let promised = this.#byId.get(nodeId);
    if (promised === undefined) {
      promised = { term: 0, vote: null, index: 0 };
      this.#byId.set(nodeId, promised);
    }
    return promised;
  }

  sent(nodeId: number, { target, message }: BodyOf<"message-sent">): void {
    const { kind, reply, term, success, matchIndex } = message;
    // Ignore pre-votes, which carry a term that the node has not entered yet.
    if (kind !== "vote" && kind !== "append" && kind !== "heartbeat") return;
    const promised = this.#of(nodeId);
    promised.term = Math.max(promised.term, term);
    if (kind !== "vote") {
      if (reply && success) promised.index = Math.max(promised.index, matchIndex);
    } else if (!reply) promised.vote = { term, candidateId: nodeId };
    else if (success) promised.vote = { term, candidateId: target };
  }

  /** Records a truncation. A node need not keep entries that a later leader replaced. */
  truncated(nodeId: number, fromIndex: number): void {
    const promised = this.#of(nodeId);
    promised.index = Math.min(promised.index, fromIndex - 1);
  }

  /**
   * Returns the required state that is missing from a restarted node's view.
   * @param termBefore returns the term at an index in the log before the restart, or -1 if unknown.
   */
  forgottenBy(view: NodeView, termBefore: (index: number) => number): Forgotten[] {
    const { nodeId, term, votedFor } = view;
    const { vote, ...promised } = this.#of(nodeId);
    const forgotten: Forgotten[] = [];
    if (term < promised.term) {
      forgotten.push({
        did: `was in term ${promised.term}, but restarted in term ${term}`,
        facts: { kind: "forgot-term", term: promised.term, foundTerm: term },
      });
    } else if (vote !== null && vote.term === term && vote.candidateId !== votedFor) {
      forgotten.push({
        did: `voted for ${vote.candidateId} in term ${term}, but restarted without that vote`,
        facts: { kind: "forgot-vote", ...vote },
      });
    }
    const { index } = promised;
    const expected = termBefore(index);
    if (index > view.snapshotIndex && expected > 0) {
      const found = view.entries.find((entry) => entry.index === index)?.term ?? 0;
      const isUnknown = index <= view.lastIndex && index < (view.entries[0]?.index ?? 0);
      if (found !== expected && !isUnknown) {
        forgotten.push({
          did: `acknowledged index ${index} of term ${expected}, but restarted without it`,
          facts: { kind: "forgot-entries", index, term: expected, lastIndex: view.lastIndex },
        });
      }
    }
    // Reset the node's record so that each loss is reported only once.
    this.#byId.delete(nodeId);
    return forgotten;
  }
}
