/**
 * Checks that committed configurations form a single valid sequence (paper, section 6; thesis,
 * section 4.1). Each one changes at most one voter, enters joint consensus or leaves it. No leader
 * may start a change before the previous one is committed.
 */
import type { InvariantChecker } from "@raftarium/checker";
import type { Configuration, LogIndex, RecoveredState } from "@raftarium/raft";
import { createViolationReporter } from "../base/violation-reporter.ts";

export interface ConfigurationAt {
  /** Index of the configuration's log entry, or 0 for the initial configuration. */
  readonly index: number;
  readonly configuration: Configuration;
}

/**
 * Tracks the indexes of the configurations in one node's log, starting with the snapshot's or the
 * initial one. The last one is in effect, even if uncommitted, until its entry is truncated (paper,
 * section 6).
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

  /** Discards the configurations at or after `fromIndex`, where the log is being overwritten. */
  truncateFrom(fromIndex: LogIndex): void {
    while (this.#all.length > 1 && this.lastIndex >= fromIndex) this.#all.pop();
  }

  appended(index: LogIndex): void {
    this.#all.push(index);
  }

  /**
   * Records that a snapshot replaced the log. `index` is the log index of the snapshot's
   * configuration.
   */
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
  /** IDs of removed members. */
  readonly #removedIds = new Set<number>();
  readonly #addresses = new Map<number, string>();
  /** Committed configurations in log order. */
  readonly #all: ConfigurationAt[];

  /** @param index the index at which `initial` was committed, or 0 for a new cluster. */
  constructor(initial: Configuration, checker: InvariantChecker, index = 0) {
    this.#checker = checker;
    this.#all = [{ index, configuration: initial }];
    this.#recordMembers(initial, initial);
  }

  /** The latest configuration known to be committed. */
  get committed(): ConfigurationAt {
    return this.#all[this.#all.length - 1]!;
  }

  /**
   * Returns the configuration in effect at `index`, or null if `index` is not known to be
   * committed.
   */
  committedAt(index: LogIndex): ConfigurationAt | null {
    if (index > this.#checker.commitIndex) return null;
    return this.#all.findLast((one) => one.index <= index) ?? null;
  }

  /** Records that a node appended a configuration entry to its log. */
  appended(index: LogIndex, term: number, configuration: Configuration): void {
    if (index <= this.committed.index) return;
    if (this.#pending.some((one) => one.index === index && one.term === term)) return;
    this.#pending.push({ index, term, configuration });
    this.#pending.sort((left, right) => left.index - right.index);
  }

  /**
   * Checks that a leader starts a configuration change only after the previous change, at
   * `previousIndex`, is committed.
   */
  checkChangeStarted(
    nodeId: number,
    index: LogIndex,
    previousIndex: LogIndex,
    commitIndex: LogIndex,
  ): void {
    if (previousIndex <= commitIndex) return;
    createViolationReporter(this.#checker, nodeId)(
      "configuration chain",
      `starts a membership change at index ${index}, but has committed only up to ` +
        `${commitIndex}, and the previous change is at ${previousIndex}`,
    );
  }

  /**
   * Checks that a node's active configuration, at log index `index`, is the last configuration in
   * its log.
   */
  checkActive(nodeId: number, index: LogIndex, lastIndex: LogIndex, verb = "uses"): void {
    if (index === lastIndex) return;
    createViolationReporter(this.#checker, nodeId)(
      "configuration chain",
      `${verb} the configuration of index ${index}, ` +
        `but the last one in its log is at ${lastIndex}`,
    );
  }

  /** Returns true if a committed configuration removed the node. */
  wasRemoved(nodeId: number): boolean {
    return this.#removedIds.has(nodeId);
  }

  /** Returns true if the node joined as a learner, and is neither a founder nor a directly added voter. */
  hasJoinedAsLearner(nodeId: number): boolean {
    const first = this.#all.find(({ configuration }) => membersOf(configuration).includes(nodeId));
    return first?.configuration.learners.includes(nodeId) === true;
  }

  /**
   * Returns true if the node can never be a member again. Either it was removed, or its addition
   * never committed and the log has since recorded its ID or a higher one. IDs are never reused.
   */
  isPermanentlyExcluded(nodeId: number): boolean {
    const { configuration } = this.committed;
    const isLate = Object.keys(configuration.addresses).some((other) => Number(other) >= nodeId);
    return this.wasRemoved(nodeId) || (isLate && !membersOf(configuration).includes(nodeId));
  }

  /** Checks the configurations that were committed since the last call. */
  advance(): void {
    while (this.#pending.length > 0 && this.#pending[0]!.index <= this.#checker.commitIndex) {
      const next = this.#pending.shift()!;
      if (this.#checker.committedTerm(next.index) === next.term) this.#commit(next);
    }
  }

  #commit(next: Pending): void {
    const { configuration, index } = next;
    const before = this.committed.configuration;
    const context = `the configuration (${formatConfiguration(configuration)}) is committed at index ${index}`;
    const reason = validateTransition(before, configuration);
    if (reason !== null) {
      this.#fail(
        `${context} after (${formatConfiguration(before)}): ${reason}`,
        configuration.voters,
      );
    }
    const reused = this.#reusedId(configuration);
    if (reused !== undefined) {
      this.#fail(`${context}: member ${reused} reuses a removed ID or another node's address`, [
        reused,
      ]);
    }
    this.#recordMembers(before, configuration);
    this.#all.push(next);
  }

  /**
   * Finds a member that reuses a removed ID or another node's address. Reuse is unsafe because the
   * old node's disk may still exist.
   */
  #reusedId(configuration: Configuration): number | undefined {
    const { addresses: now } = configuration;
    const isOthers = (nodeId: number, address: string): boolean =>
      // Existing members may swap their addresses.
      !this.#addresses.has(nodeId) &&
      [...this.#addresses].some(([other, known]) => known === address && other !== nodeId);
    return membersOf(configuration).find(
      (nodeId) => this.#removedIds.has(nodeId) || isOthers(nodeId, now[nodeId] ?? ""),
    );
  }

  #recordMembers(before: Configuration, after: Configuration): void {
    for (const [nodeId, address] of Object.entries(after.addresses)) {
      if (address !== "") this.#addresses.set(Number(nodeId), address);
    }
    const members = membersOf(after);
    for (const nodeId of membersOf(before))
      if (!members.includes(nodeId)) this.#removedIds.add(nodeId);
    // A replacement may take the address of a removed member.
    for (const nodeId of this.#removedIds) this.#addresses.delete(nodeId);
  }

  #fail(explanation: string, nodeIds: readonly number[]): void {
    this.#checker.report({ invariant: "configuration chain", explanation, nodeIds });
  }
}

function membersOf({ voters, votersOutgoing, learners }: Configuration): readonly number[] {
  return [...voters, ...votersOutgoing, ...learners];
}

/** Returns the reason why `after` may not follow `before`, or null if the transition is valid. */
function validateTransition(before: Configuration, after: Configuration): string | null {
  if (before.votersOutgoing.length > 0) {
    if (after.votersOutgoing.length > 0)
      return "a joint configuration follows another joint configuration";
    return sameIds(after.voters, before.voters)
      ? null
      : "a joint configuration must be followed by its incoming voters";
  }
  if (after.votersOutgoing.length > 0) {
    // When a configuration change moves a member to a new address, that member is omitted from the
    // outgoing voters.
    const isMove = sameIds(after.voters, before.voters);
    const mover = before.voters.find((nodeId) => !after.votersOutgoing.includes(nodeId));
    if (isMove && mover !== undefined) {
      const hasMoved = before.addresses[mover] !== after.addresses[mover];
      const isAlone = after.votersOutgoing.length === before.voters.length - 1;
      return hasMoved && isAlone ? null : "the outgoing voters omit a member that has not moved";
    }
    return sameIds(after.votersOutgoing, before.voters)
      ? null
      : "the outgoing voters differ from the previous voters";
  }
  const added = after.voters.filter((nodeId) => !before.voters.includes(nodeId));
  const removed = before.voters.filter((nodeId) => !after.voters.includes(nodeId));
  return added.length + removed.length <= 1 ? null : "more than one voter changes at once";
}

function sameIds(left: readonly number[], right: readonly number[]): boolean {
  return left.length === right.length && left.every((nodeId) => right.includes(nodeId));
}

export function formatConfiguration({ voters, votersOutgoing, learners }: Configuration): string {
  const outgoing =
    votersOutgoing.length === 0 ? "" : `, outgoing voters ${votersOutgoing.join(" ")}`;
  const learning = learners.length === 0 ? "" : `, learners ${learners.join(" ")}`;
  const voting = voters.length === 0 ? "none" : voters.join(" ");
  return `voters ${voting}${outgoing}${learning}`;
}
