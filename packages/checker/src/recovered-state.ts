/**
 * Compares the state that a node recovers with what its storage had reported. Each function returns
 * a phrase that can follow the verb "restart" in a report, such as "without index 7, but …", or
 * null if it finds nothing wrong.
 */
import type { EntryRegistry } from "./entry-registry.ts";
import type { StartFact } from "./facts.ts";
import { lastIndexOf, termAt } from "./log-mirror.ts";
import type { NodeFacts } from "./node-facts.ts";

export function formatTermAndVote(term: number, votedFor: number | null): string {
  return `term ${term} and ${votedFor === null ? "no vote" : `a vote for node ${votedFor}`}`;
}

/** Describes durable state that is missing after the restart. */
export function describeLostState(facts: NodeFacts, start: StartFact): string | null {
  const { durableTerm, durableVotedFor, durableIndex } = facts;
  const hasLostVote = durableVotedFor !== null && start.votedFor !== durableVotedFor;
  if (start.term < durableTerm || (start.term === durableTerm && hasLostVote)) {
    return (
      `with ${formatTermAndVote(start.term, start.votedFor)}, ` +
      `but its storage had reported ${formatTermAndVote(durableTerm, durableVotedFor)} as durable`
    );
  }
  const found = new Map<number, number>();
  for (const entry of start.entries) found.set(entry.index, entry.term);
  for (let index = start.snapshotIndex + 1; index <= durableIndex; index += 1) {
    const expected = termAt(facts.log, index);
    const term = found.get(index) ?? -1;
    if (expected === -1 || term === expected) continue;
    return (
      `${term === -1 ? "without" : `with term ${term} at`} index ${index}, ` +
      `but its storage had reported the entry of term ${expected} there as durable`
    );
  }
  return null;
}

/** Describes recovered entries that no node ever wrote, or that the node had durably discarded. */
export function describeInventedState(
  facts: NodeFacts,
  start: StartFact,
  registry: EntryRegistry,
): string | null {
  let [previousIndex, previousTerm] = [start.snapshotIndex, start.snapshotTerm];
  for (const { index, term, fingerprint } of start.entries) {
    const known = registry.find(index, term);
    if (known?.fingerprint !== fingerprint) {
      return `with an entry at index ${index} of term ${term} that no node has written`;
    }
    if (
      index !== previousIndex + 1 ||
      (known.previousTerm >= 0 && known.previousTerm !== previousTerm)
    ) {
      return (
        `with index ${index} of term ${term} after index ${previousIndex} of term ${previousTerm}, ` +
        "which never preceded it"
      );
    }
    [previousIndex, previousTerm] = [index, term];
  }
  const lastIndex = lastIndexOf(facts.log);
  if (facts.durableIndex < lastIndex || previousIndex <= lastIndex) return null;
  return `with a log through index ${previousIndex}, but its durable log ends at ${lastIndex}`;
}
