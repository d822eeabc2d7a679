/**
 * The history variables of the model checker: which node led each term, and which entries were ever
 * committed. Raft's safety properties span the whole execution, so they cannot be checked from the
 * current cluster state alone. Each distinct history is interned as a number.
 */
import type { Violation } from "@raftarium/checker";
import type { NodeState } from "./steps.ts";
import { Fingerprints, IDENTITY_PERMUTATION } from "./symmetry.ts";

export interface History {
  /** The leader of each term, indexed by term, or 0 if the term has had no leader. */
  readonly leaders: readonly number[];
  /**
   * The entries that any node has known to be committed, in log order, each with the term in which
   * that first happened.
   */
  readonly committed: readonly { readonly entry: string; readonly term: number }[];
}

export interface HistoryUpdate {
  readonly history: number;
  readonly violation: Violation | null;
}

const FIRST: History = { leaders: [], committed: [] };

export class HistoryTable {
  readonly all: History[] = [];
  readonly fingerprints: Fingerprints;
  readonly #numbers = new Map<string, number>();
  readonly #updates = new Map<number, HistoryUpdate>();
  readonly #violations = new Map<number, Violation | null>();
  readonly #durable = new Map<number, number>();

  constructor(permutations: readonly (readonly number[])[]) {
    this.fingerprints = new Fingerprints(permutations);
  }

  first(): number {
    return this.#intern(FIRST);
  }

  /**
   * Records that a node has entered the state `node`. Returns the updated execution history and any
   * invariant violation that the new state reveals.
   */
  record(number: number, node: NodeState): HistoryUpdate {
    const key = number * 16_777_216 + node.number;
    let update = this.#updates.get(key);
    if (update === undefined) {
      update = this.#computeUpdate(number, node);
      this.#updates.set(key, update);
    }
    return update;
  }

  /**
   * Checks Leader Completeness for one node: a leader has every entry that was committed before its
   * term.
   */
  checkLeaderCompleteness(number: number, node: NodeState): Violation | null {
    if (node.role !== "leader") return null;
    const key = number * 16_777_216 + node.number;
    let violation = this.#violations.get(key);
    if (violation === undefined) {
      violation = this.#findMissingEntry(number, node);
      this.#violations.set(key, violation);
    }
    return violation;
  }

  /**
   * Returns how many of the committed entries, counted from the start of the log, the node has on
   * disk.
   */
  durableCount(number: number, node: NodeState): number {
    const key = number * 16_777_216 + node.diskLogNumber;
    let count = this.#durable.get(key);
    if (count === undefined) {
      const { committed } = this.all[number]!;
      const differs = committed.findIndex(({ entry }, at) => node.diskLog[at] !== entry);
      count = differs === -1 ? committed.length : differs;
      this.#durable.set(key, count);
    }
    return count;
  }

  #computeUpdate(number: number, node: NodeState): HistoryUpdate {
    const { leaders, committed } = this.all[number]!;
    const { nodeId, term, role, log, commitIndex } = node;
    const leader = leaders[term] ?? 0;
    if (role === "leader" && leader !== 0 && leader !== nodeId) {
      const explanation = `nodes ${leader} and ${nodeId} both lead term ${term}`;
      const nodeIds = [leader, nodeId];
      return { history: number, violation: { invariant: "election safety", explanation, nodeIds } };
    }
    for (let at = 0; at < Math.min(commitIndex, committed.length); at += 1) {
      if (log[at] === committed[at]!.entry) continue;
      const explanation =
        `node ${nodeId} commits ${log[at]} at index ${at + 1}, ` +
        `but ${committed[at]!.entry} is committed there`;
      const nodeIds = [nodeId];
      return {
        history: number,
        violation: { invariant: "state-machine safety", explanation, nodeIds },
      };
    }
    const newlyCommitted = log
      .slice(committed.length, commitIndex)
      .map((entry) => ({ entry, term }));
    const isLeaderNew = role === "leader" && leader === 0;
    if (newlyCommitted.length === 0 && !isLeaderNew) return { history: number, violation: null };
    const next: History = {
      leaders: isLeaderNew ? withLeader(leaders, term, nodeId) : leaders,
      committed: [...committed, ...newlyCommitted],
    };
    return { history: this.#intern(next), violation: null };
  }

  #findMissingEntry(number: number, { nodeId, term, log }: NodeState): Violation | null {
    const { committed } = this.all[number]!;
    const at = committed.findIndex(
      (known, position) => known.term < term && log[position] !== known.entry,
    );
    if (at === -1) return null;
    const { entry, term: since } = committed[at]!;
    const explanation =
      `node ${nodeId} leads term ${term} without ${entry} at index ${at + 1}, ` +
      `which was committed in term ${since}; it has ${log[at] ?? "nothing"} there`;
    return { invariant: "leader completeness", explanation, nodeIds: [nodeId] };
  }

  #intern(history: History): number {
    const textOf = ({ leaders, committed }: History, permutation: readonly number[]): string =>
      `${leaders.map((nodeId) => permutation[nodeId]).join()} ` +
      committed.map(({ entry, term }) => `${entry}@${term}`).join();
    const text = textOf(history, IDENTITY_PERMUTATION);
    const known = this.#numbers.get(text);
    if (known !== undefined) return known;
    const number = this.all.length;
    this.#numbers.set(text, number);
    this.all.push(history);
    this.fingerprints.push((permutation) => `past ${textOf(history, permutation)}`);
    return number;
  }
}

function withLeader(leaders: readonly number[], term: number, nodeId: number): number[] {
  const next = Array.from(
    { length: Math.max(leaders.length, term + 1) },
    (_, at) => leaders[at] ?? 0,
  );
  next[term] = nodeId;
  return next;
}
