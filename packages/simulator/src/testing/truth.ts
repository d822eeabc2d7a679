/**
 * Records what really happens in a simulated cluster, from its Raft cores instead of from their
 * observations. The accuracy test compares the web UI's text with this record.
 */
import { formatMembers } from "@raftarium/narration";
import { createRaft, type Raft, type RaftStatus } from "@raftarium/raft";

/**
 * For one voter set, the number of voters that had an entry on disk and the total number of voters.
 */
export interface DurableVoterCount {
  readonly stored: number;
  readonly voters: number;
}

export class GroundTruth {
  /** Things that have happened, such as "3 is leader in 2". */
  readonly facts = new Set<string>();
  /** The term of each committed entry, by index. */
  readonly committedTerms = new Map<number, number>();
  /** How many voters had the entry on disk at each commit, keyed by "<leader ID> <index>". */
  readonly commits = new Map<string, readonly DurableVoterCount[]>();
  /** The highest durable index that each node has had. */
  readonly durableIndexes = new Map<number, number>();
  /** The latest status of each node. A crashed node keeps its last one. */
  readonly statuses = new Map<number, RaftStatus>();
  /** The term of each entry that a node has appended, by node and index. */
  readonly #terms = new Map<number, number[]>();

  /** Creates a Raft core whose every step is recorded. */
  readonly createRaft: typeof createRaft = (options) => {
    const raft = createRaft(options);
    this.statuses.set(options.id, raft.status());
    const step: Raft["step"] = (input) => {
      const effects = raft.step(input);
      for (const effect of effects) {
        if (effect.kind === "persist") this.#appended(options.id, effect.entries);
      }
      this.#record(raft.status());
      return effects;
    };
    return { ...raft, step };
  };

  /** Returns the nodes that have the committed entry at `index` on disk. */
  disksWith(index: number): readonly number[] {
    const has = ({ id, durableIndex, snapshotIndex }: RaftStatus): boolean =>
      snapshotIndex >= index ||
      (durableIndex >= index && this.#terms.get(id)?.[index] === this.committedTerms.get(index));
    return [...this.statuses.values()].filter(has).map(({ id }) => id);
  }

  #appended(nodeId: number, entries: readonly { index: number; term: number }[]): void {
    const terms = this.#terms.get(nodeId) ?? [];
    this.#terms.set(nodeId, terms);
    for (const { index, term } of entries) {
      const replaced = terms[index];
      if (replaced !== undefined && replaced !== term) {
        if (this.committedTerms.get(index) !== replaced) this.facts.add(`${nodeId} lost ${index}`);
        terms.length = index;
      }
      terms[index] = term;
    }
  }

  #record(now: RaftStatus): void {
    const { id, role, term, commitIndex, configuration } = now;
    const before = this.statuses.get(id)!;
    this.statuses.set(id, now);
    this.durableIndexes.set(id, Math.max(this.durableIndexes.get(id) ?? 0, now.durableIndex));
    const members = formatMembers(configuration);
    this.facts
      .add(`${id} is ${role} in ${term}`)
      .add(`${id} follows ${now.leaderId} in ${term}`)
      .add(`${id} voted for ${now.votedFor} in ${term}`)
      .add(`${id} compacted ${now.firstIndex - 1}`)
      .add(`${id} has snapshot ${now.snapshotIndex}`)
      .add(`${id} proposed ${members}`);
    if (before.role === "leader" && role !== "leader") this.facts.add(`${id} stepped down`);
    // A commit can start the next membership change within the same step.
    for (const status of [before, now]) {
      if (status.configurationIndex > commitIndex) continue;
      this.facts.add(`${id} committed ${formatMembers(status.configuration)}`);
    }
    if (commitIndex <= before.commitIndex || ![before.role, role].includes("leader")) return;
    for (let index = commitIndex; index > 0 && !this.committedTerms.has(index); index -= 1) {
      this.committedTerms.set(index, this.#terms.get(id)?.[index] ?? 0);
    }
    const disks = this.disksWith(commitIndex);
    const shares = [before, now]
      .flatMap((status) => [status.configuration.voters, status.configuration.votersOutgoing])
      .map((set) => ({ stored: set.filter((v) => disks.includes(v)).length, voters: set.length }));
    this.commits.set(`${id} ${commitIndex}`, shares);
  }
}
