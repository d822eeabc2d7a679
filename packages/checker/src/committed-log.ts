/** Tracks the committed log across all nodes, and checks each node's log and disk against it. */
import type { InvariantOptions } from "./facts.ts";
import { hasEntry, lastIndexOf, termAt } from "./log-mirror.ts";
import type { NodeFacts, NodeFactsTable } from "./node-facts.ts";
import { IndexWindow } from "./index-window.ts";
import type { Invariant, ViolationFacts } from "./violation.ts";

/**
 * Reports a violation by a node. `description` continues a sentence that starts with the node's
 * name. `nodeIds` lists the nodes involved and defaults to that node alone.
 */
export type ReportViolation = (
  nodeId: number,
  invariant: Invariant,
  description: string,
  facts?: ViolationFacts,
  nodeIds?: readonly number[],
) => void;

export class CommittedLog {
  /** The highest index that any node is known to have committed. */
  index = 0;
  readonly #nodes: NodeFactsTable;
  readonly #durability: boolean;
  readonly #reportViolation: ReportViolation;
  /**
   * The sets of voters in effect at the latest commit: two during joint consensus, otherwise one.
   */
  #voterSets: readonly (readonly number[])[];
  /** For each committed entry, its term and the term in which it was committed. */
  readonly #terms = new IndexWindow<{ readonly term: number; readonly committedIn: number }>();

  constructor(
    nodes: NodeFactsTable,
    { voters, durability }: InvariantOptions,
    reportViolation: ReportViolation,
  ) {
    this.#nodes = nodes;
    this.#durability = durability;
    this.#voterSets = [voters];
    this.#reportViolation = reportViolation;
  }

  /** Returns the term of the committed entry at `index`, or 0 if none is known. */
  termAt(index: number): number {
    return this.#terms.get(index)?.term ?? 0;
  }

  #committedInAt(index: number): number {
    return this.#terms.get(index)?.committedIn ?? 0;
  }

  /** Checks Leader Completeness: a leader must have every entry committed in an earlier term. */
  checkLeader(facts: NodeFacts): void {
    let { index } = this;
    // An unknown entry has term 0, and must end the search even for a leader of term 0.
    while (this.#committedInAt(index) >= Math.max(1, facts.leaderTerm)) index -= 1;
    this.#checkLeaderHolds(facts, index);
  }

  #checkLeaderHolds(facts: NodeFacts, index: number): void {
    if (index <= 0 || !this.isKnown(index)) return;
    const term = this.termAt(index);
    if (hasEntry(facts.log, index, term)) return;
    const found = termAt(facts.log, index);
    this.#reportViolation(
      facts.nodeId,
      "leader completeness",
      `leads term ${facts.leaderTerm}, but lacks the entry that was committed at index ${index} ` +
        `in term ${this.#committedInAt(index)}` +
        (found === -1 ? "" : `: its own entry there has term ${found}, not ${term}`),
      {
        kind: "committed-missing",
        leaderTerm: facts.leaderTerm,
        index,
        committedTerm: term,
        committedIn: this.#committedInAt(index),
        foundTerm: found === -1 ? null : found,
      },
    );
  }

  /** Records a node's new commit index, and checks its log against the committed log. */
  commit(facts: NodeFacts, index: number): void {
    const { nodeId } = facts;
    if (index < facts.commitIndex) {
      const back = `went back from commit index ${facts.commitIndex} to ${index}`;
      this.#reportViolation(nodeId, "monotonic", back, {
        kind: "commit-back",
        from: facts.commitIndex,
        to: index,
      });
    }
    const from = facts.commitIndex + 1;
    facts.commitIndex = Math.max(facts.commitIndex, index);
    const knownThrough = Math.min(index, this.index);
    // It is enough to compare the highest index known in both logs, because Log Matching then
    // covers all earlier indexes.
    if (knownThrough >= from && this.isKnown(knownThrough)) {
      const term = this.termAt(knownThrough);
      if (!hasEntry(facts.log, knownThrough, term)) {
        const foundTerm = termAt(facts.log, knownThrough);
        const found = `commits index ${knownThrough} with term ${foundTerm}`;
        const differs = `${found}, but term ${term} is committed there`;
        this.#reportViolation(
          nodeId,
          "state-machine safety",
          differs,
          foundTerm === -1
            ? { kind: "committed-beyond-log", index, lastIndex: lastIndexOf(facts.log) }
            : { kind: "committed-differs", index: knownThrough, committedTerm: term, foundTerm },
        );
      }
    }
    if (index > this.index) this.#commitNew(facts, index);
  }

  #commitNew(facts: NodeFacts, index: number): void {
    const { nodeId, log } = facts;
    // Before the log's first index, only the term of the snapshot's last entry is known.
    const firstKnown = Math.min(log.firstIndex, log.snapshotIndex || log.firstIndex);
    for (let next = Math.max(this.index + 1, firstKnown); next <= index; next += 1) {
      const term = termAt(log, next);
      if (term === -1 && next > lastIndexOf(log)) {
        const short = `commits index ${index}, but its log ends at ${lastIndexOf(log)}`;
        this.#reportViolation(nodeId, "state-machine safety", short, {
          kind: "committed-beyond-log",
          index,
          lastIndex: lastIndexOf(log),
        });
        return;
      }
      if (term > 0) this.#terms.set(next, { term, committedIn: facts.term });
    }
    this.index = index;
    this.#voterSets = [facts.voters, facts.votersOutgoing];
    this.checkDurable(facts, index, "commits");
    for (const other of this.#nodes.all()) {
      if (other.leaderTerm > facts.term && other.leaderTerm === other.term) {
        this.#checkLeaderHolds(other, index);
      }
    }
  }

  /** Checks that the committed entry at `index` is on stable storage on a majority of voters. */
  checkDurable(facts: NodeFacts, index: number, verb: "commits" | "truncates"): void {
    if (!this.#durability || !this.isKnown(index)) return;
    const term = this.termAt(index);
    for (const voters of this.#voterSets) {
      if (voters.length === 0) continue;
      let count = 0;
      for (const voter of voters) {
        const other = this.#nodes.find(voter);
        if (
          other !== undefined &&
          other.durableIndex >= index &&
          hasEntry(other.log, index, term)
        ) {
          count += 1;
        }
      }
      if (count * 2 > voters.length) continue;
      this.#reportViolation(
        facts.nodeId,
        "committed is durable",
        `${verb} index ${index}, but only ${count} of the voters ${voters.join(", ")} ` +
          `have the committed entry of term ${term} on stable storage`,
        undefined,
        voters,
      );
    }
  }

  /**
   * Returns true if the term of the committed entry at `index` is known. It is unknown if the entry
   * was evicted, or was committed inside a snapshot without ever being observed.
   */
  isKnown(index: number): boolean {
    return index <= this.index && this.termAt(index) > 0;
  }
}
