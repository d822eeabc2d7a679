/**
 * Configurations follow one another in one agreed order (paper, section 6; thesis 4.1): each
 * committed one differs from the one before by a single voter, or joins two, or leaves a joint one;
 * and no leader begins a change before the last one is committed.
 */
import type { InvariantChecker } from "@raftarium/checker";
import type { Configuration, LogIndex, RecoveredState } from "@raftarium/raft";
import { reportOf } from "../base/node-report.ts";

export interface ConfigurationAt {
  /** The index of its entry; 0: the configuration of the first start. */
  readonly index: number;
  readonly configuration: Configuration;
}

/**
 * Where one node's log has configurations; first that of its snapshot, or of the first start. The
 * last one is in force, committed or not, and goes with its entry (paper, section 6).
 */
export class LoggedConfigurations {
  #all: LogIndex[] = [0];

  get lastIndex(): LogIndex {
    return this.#all[this.#all.length - 1]!;
  }

  started({ snapshot, entries }: Pick<RecoveredState, "snapshot" | "entries">): void {
    this.#all = [snapshot?.configurationIndex ?? 0];
    for (const { kind, index } of entries) if (kind === "configuration") this.#all.push(index);
  }

  /** From `fromIndex` on the log has other entries, or more. */
  cutFrom(fromIndex: LogIndex): void {
    while (this.#all.length > 1 && this.lastIndex >= fromIndex) this.#all.pop();
  }

  appended(index: LogIndex): void {
    this.#all.push(index);
  }

  /** A snapshot took the place of the log, whose last configuration is the one of `index`. */
  installed(index: LogIndex): void {
    this.#all = [index];
  }
}

interface Pending extends ConfigurationAt {
  readonly term: number;
}

export class ConfigurationChain {
  readonly #checker: InvariantChecker;
  #pending: Pending[] = [];
  /** Ids that have left, and all addresses that were ever used. */
  readonly #gone = new Set<number>();
  readonly #addresses = new Map<number, string>();
  /** Committed, in order. */
  readonly #all: ConfigurationAt[];

  /** @param index where the first one was committed; 0: before all entries. */
  constructor(initial: Configuration, checker: InvariantChecker, index = 0) {
    this.#checker = checker;
    this.#all = [{ index, configuration: initial }];
    this.#note(initial, initial);
  }

  /** The latest that is known to be committed. */
  get committed(): ConfigurationAt {
    return this.#all[this.#all.length - 1]!;
  }

  /**
   * The latest configuration that was committed at `index`; null: that much is not known to be
   * committed.
   */
  committedAt(index: LogIndex): ConfigurationAt | null {
    if (index > this.#checker.commitIndex) return null;
    return this.#all.findLast((one) => one.index <= index) ?? null;
  }

  /** A node put the entry of a configuration into its log. */
  appended(index: LogIndex, term: number, configuration: Configuration): void {
    if (index <= this.committed.index) return;
    if (this.#pending.some((one) => one.index === index && one.term === term)) return;
    this.#pending.push({ index, term, configuration });
    this.#pending.sort((left, right) => left.index - right.index);
  }

  /** A leader began a change; its configuration until then was the one at `previousIndex`. */
  begun(nodeId: number, index: LogIndex, previousIndex: LogIndex, commitIndex: LogIndex): void {
    if (previousIndex <= commitIndex) return;
    reportOf(this.#checker, nodeId)(
      "configuration chain",
      `begins a change at index ${index}, but has committed only up to ` +
        `${commitIndex}, and the change before it is at ${previousIndex}`,
    );
  }

  /** The configuration that a node uses (or `starts with`), and the last one in its log. */
  inForce(nodeId: number, index: LogIndex, lastIndex: LogIndex, does = "goes by"): void {
    if (index === lastIndex) return;
    reportOf(this.#checker, nodeId)(
      "configuration chain",
      `${does} the configuration of index ${index}, ` +
        `but the last one of its log is at ${lastIndex}`,
    );
  }

  /** A committed configuration left this node out after one that had it. */
  hasLeft(nodeId: number): boolean {
    return this.#gone.has(nodeId);
  }

  /**
   * It is no member, and never will be: it has left, or was added by a leader whose successors added somebody
   * with a later id instead. An id is used once.
   */
  isOut(nodeId: number): boolean {
    const { configuration } = this.committed;
    const isLate = Object.keys(configuration.addresses).some((other) => Number(other) > nodeId);
    return this.hasLeft(nodeId) || (isLate && !membersOf(configuration).includes(nodeId));
  }

  /** Lets the chain follow the commit index. */
  advance(): void {
    while (this.#pending.length > 0 && this.#pending[0]!.index <= this.#checker.commitIndex) {
      const next = this.#pending.shift()!;
      if (this.#checker.committedTerm(next.index) === next.term) this.#take(next);
    }
  }

  #take(next: Pending): void {
    const { configuration, index } = next;
    const before = this.committed.configuration;
    const what = `the configuration ${textOf(configuration)} is committed at index ${index}`;
    const reason = whyNot(before, configuration);
    if (reason !== null) {
      this.#fail(`${what} after ${textOf(before)}: ${reason}`, configuration.voters);
    }
    const reused = this.#reusedId(configuration);
    if (reused !== undefined) {
      this.#fail(`${what}: the id ${reused} was another node's, or is of one that has left`, [
        reused,
      ]);
    }
    this.#note(before, configuration);
    this.#all.push(next);
  }

  /** An id is used once, for one node: nobody knows what became of the disk of one that left. */
  #reusedId(configuration: Configuration): number | undefined {
    const { addresses: now } = configuration;
    const isOthers = (nodeId: number, address: string): boolean =>
      [...this.#addresses].some(([other, known]) => known === address && other !== nodeId);
    return membersOf(configuration).find(
      (nodeId) => this.#gone.has(nodeId) || isOthers(nodeId, now[nodeId] ?? ""),
    );
  }

  #note(before: Configuration, after: Configuration): void {
    for (const [nodeId, address] of Object.entries(after.addresses)) {
      if (address !== "") this.#addresses.set(Number(nodeId), address);
    }
    const members = membersOf(after);
    for (const nodeId of membersOf(before)) if (!members.includes(nodeId)) this.#gone.add(nodeId);
  }

  #fail(explanation: string, nodeIds: readonly number[]): void {
    this.#checker.report({ invariant: "configuration chain", explanation, nodeIds });
  }
}

function membersOf({ voters, votersOutgoing, learners }: Configuration): readonly number[] {
  return [...voters, ...votersOutgoing, ...learners];
}

/** null: one may follow the other. */
function whyNot(before: Configuration, after: Configuration): string | null {
  if (before.votersOutgoing.length > 0) {
    if (after.votersOutgoing.length > 0) return "a joint configuration follows another";
    return sameIds(after.voters, before.voters) ? null : "a joint one must become its new half";
  }
  if (after.votersOutgoing.length > 0) {
    // A member that has moved doesn't count for the change that says so.
    const isMove = sameIds(after.voters, before.voters);
    const mover = before.voters.find((nodeId) => !after.votersOutgoing.includes(nodeId));
    if (isMove && mover !== undefined) {
      const hasMoved = before.addresses[mover] !== after.addresses[mover];
      const isAlone = after.votersOutgoing.length === before.voters.length - 1;
      return hasMoved && isAlone ? null : "the old half lacks somebody who has not moved";
    }
    return sameIds(after.votersOutgoing, before.voters) ? null : "the old half is not the old one";
  }
  const added = after.voters.filter((nodeId) => !before.voters.includes(nodeId));
  const removed = before.voters.filter((nodeId) => !after.voters.includes(nodeId));
  return added.length + removed.length <= 1 ? null : "more than one voter changes at once";
}

function sameIds(left: readonly number[], right: readonly number[]): boolean {
  return left.length === right.length && left.every((nodeId) => right.includes(nodeId));
}

export function textOf({ voters, votersOutgoing, learners }: Configuration): string {
  const outgoing = votersOutgoing.length === 0 ? "" : ` and of ${votersOutgoing.join(" ")}`;
  const learning = learners.length === 0 ? "" : `, learners ${learners.join(" ")}`;
  const voting = voters.length === 0 ? "nobody" : voters.join(" ");
  return `of ${voting}${outgoing}${learning}`;
}
