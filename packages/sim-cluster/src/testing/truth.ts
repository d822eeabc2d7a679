/**
 * Records what really happens in a simulated cluster, from its Raft cores instead of from their
 * observations. The accuracy test compares the web UI's text with this record.
 */
import { decodedText } from "@raftarium/bytes";
import { formatMembers } from "@raftarium/narration";
import { createRaft, type Entry, type Raft, type RaftStatus } from "@raftarium/raft";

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
  /** The number of messages so far, which serves as a clock. */
  sentCount = 0;
  /** The `sentCount` of the last message of each kind, keyed by "<source> <target> <type>". */
  readonly lastSent = new Map<string, number>();
  /** The term of each entry that a node has appended, by node and index. */
  readonly #terms = new Map<number, number[]>();
  /** Every command that a node has appended, keyed by "<index> <term>". */
  readonly #commands = new Map<string, { index: number; term: number; text: string }>();
  /** The entries that have been on a disk, as "<node ID> <index> <term>". */
  readonly #stored = new Set<string>();

  /** Creates a Raft core whose every step is recorded. */
  readonly createRaft: typeof createRaft = (options) => {
    const raft = createRaft(options);
    this.statuses.set(options.id, raft.status());
    const step: Raft["step"] = (input) => {
      const effects = raft.step(input);
      for (const effect of effects) {
        if (effect.kind === "persist") this.#appended(options.id, effect.entries);
        if (effect.kind === "send") {
          this.sentCount += 1;
          this.lastSent.set(`${options.id} ${effect.to} ${effect.message.type}`, this.sentCount);
        }
        if (effect.kind === "send" && effect.message.type === "request-vote-response") {
          const { refusal } = effect.message;
          if (refusal) this.facts.add(`${options.id} refused ${effect.to}: ${refusal.why}`);
        }
      }
      const [before, now] = [this.statuses.get(options.id)!, raft.status()];
      if (input.kind === "message" && before.role === "leader" && now.term > before.term)
        this.facts.add(`${options.id} was deposed by ${input.from} in ${now.term}`);
      this.#record(now);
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

  /** Returns the entries of any log whose command contains `text`, in the order of their creation. */
  entriesContaining(text: string): readonly Pick<Entry, "index" | "term">[] {
    return [...this.#commands.values()].filter((command) => command.text.includes(text));
  }

  /** Returns true if the node has ever had the entry on disk, in its log or in a snapshot. */
  hasStored(nodeId: number, index: number, term: number): boolean {
    if (this.#stored.has(`${nodeId} ${index} ${term}`)) return true;
    return this.committedTerms.get(index) === term && this.disksWith(index).includes(nodeId);
  }

  /** Returns the term of the entry that a node has at `index`, in its log or its snapshot. */
  termAt(nodeId: number, index: number): number | undefined {
    const { snapshotIndex = 0, lastIndex = 0 } = this.statuses.get(nodeId) ?? {};
    if (index <= snapshotIndex) return this.committedTerms.get(index);
    return index <= lastIndex ? this.#terms.get(nodeId)?.[index] : undefined;
  }

  #appended(nodeId: number, entries: readonly Entry[]): void {
    const terms = this.#terms.get(nodeId) ?? [];
    this.#terms.set(nodeId, terms);
    for (const entry of entries) {
      const { index, term } = entry;
      if (entry.kind === "command" && !this.#commands.has(`${index} ${term}`)) {
        this.#commands.set(`${index} ${term}`, { index, term, text: decodedText(entry.data) });
      }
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
    for (let index = now.durableIndex; index > now.snapshotIndex; index -= 1) {
      const key = `${id} ${index} ${this.#terms.get(id)?.[index]}`;
      if (this.#stored.has(key)) break;
      this.#stored.add(key);
    }
    if (before.role === "candidate" && role === "leader") {
      this.facts.add(`${id} won ${term} with ${before.votesGranted.length + 1}`);
    }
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
