/** Records the elections, commits and log truncations of a run, to explain later violations. */
import type { BodyOf, MessageId, MessageSummary, Observation } from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import type { LogEnd, PrintedLog } from "../printed-log.ts";

interface NodeEvent {
  readonly atUs: number;
  readonly nodeId: NodeId;
}

/** A candidate's RequestVote for one term, recorded once for all recipients. */
export interface Candidacy extends NodeEvent, LogEnd {
  readonly ofTerm: Term;
  /** Id of the RequestVote message sent to each voter. */
  readonly messageIds: Map<NodeId, MessageId>;
}

export interface GrantedVote extends NodeEvent {
  readonly ofTerm: Term;
  readonly candidateId: NodeId;
  readonly messageId: MessageId;
  /** The end of the voter's own log. */
  readonly end: LogEnd;
}

export interface CommitRecord extends NodeEvent {
  readonly index: LogIndex;
  /** The term of the node that committed the entry. */
  readonly inTerm: Term;
  readonly entryTerm: Term;
  /** The nodes known to have stored the entry when it was committed. */
  readonly holders: readonly NodeId[];
  /** The message that delivered the entry to one of the nodes in `holders`, or null if unknown. */
  readonly messageId: MessageId | null;
}

export interface ReceivedAppend extends NodeEvent {
  readonly sourceId: NodeId;
  readonly message: MessageSummary;
  readonly messageId: MessageId;
  /** The term of the receiver's entry at `prevLogIndex`, or 0 if it is missing or unknown. */
  readonly previousTerm: Term;
}

export interface Truncation extends NodeEvent {
  readonly fromIndex: LogIndex;
  readonly throughIndex: LogIndex;
  /** The last AppendEntries received before the truncation, or null if there was none. */
  readonly by: ReceivedAppend | null;
}

/** Entries that a node added to its log. */
export interface StoredEntries extends NodeEvent {
  readonly fromIndex: LogIndex;
  readonly end: LogEnd;
  /** The AppendEntries that delivered them, or null if it is unknown. */
  readonly messageId: MessageId | null;
}

/** Maximum length of each list of records in the run's history. */
const RECORDS_MAX = 400;

function remember<Item>(list: Item[], item: Item): void {
  list.push(item);
  if (list.length > RECORDS_MAX) list.splice(0, RECORDS_MAX / 2);
}

export class RunTimeline {
  readonly candidacies: Candidacy[] = [];
  readonly grants: GrantedVote[] = [];
  readonly commits: CommitRecord[] = [];
  readonly truncations: Truncation[] = [];
  readonly starts: NodeEvent[] = [];
  readonly lastAppend = new Map<NodeId, ReceivedAppend>();
  readonly lastStored = new Map<NodeId, StoredEntries>();
  /** The last InstallSnapshot that each node has received. */
  readonly lastSnapshot = new Map<NodeId, ReceivedAppend>();
  readonly #stored: StoredEntries[] = [];
  /** The last non-empty AppendEntries that each node received. */
  readonly #lastEntries = new Map<NodeId, ReceivedAppend>();
  readonly #logOf: (nodeId: NodeId) => PrintedLog | null;
  readonly #nodeIds = new Set<NodeId>();
  readonly #terms = new Map<NodeId, Term>();
  #committedIndex = 0;

  constructor(logOf: (nodeId: NodeId) => PrintedLog | null) {
    this.#logOf = logOf;
  }

  get nodeCount(): number {
    return this.#nodeIds.size;
  }

  /** Records an observation. Call this before passing the observation to the checker. */
  take({ nodeId, timeUs: atUs, body }: Observation): void {
    const event = { atUs, nodeId };
    switch (body.kind) {
      case "node-view":
        remember(this.starts, event);
        for (const voter of body.view.configuration.voters) this.#nodeIds.add(voter);
        this.#nodeIds.add(nodeId);
        this.#terms.set(nodeId, body.view.term);
        return this.#commit(event, body.view.commitIndex);
      case "role-changed":
        this.#terms.set(nodeId, body.term);
        return;
      case "commit-advanced":
        return this.#commit(event, body.commitIndex);
      case "message-sent":
        return this.#sent(event, body);
      case "message-received":
        return this.#received(event, body);
      case "log-appended":
        return this.#appended(event, body);
      case "log-truncated": {
        const log = this.#logOf(nodeId);
        const by = this.lastAppend.get(nodeId) ?? null;
        const throughIndex = Math.max(body.fromIndex, log?.lastIndexBefore ?? 0);
        return remember(this.truncations, {
          ...event,
          fromIndex: body.fromIndex,
          throughIndex,
          by,
        });
      }
      default:
        return;
    }
  }

  /**
   * Returns the last AppendEntries that a node received, or null if it is not of the current term.
   */
  appendOf(nodeId: NodeId): ReceivedAppend | null {
    const last = this.lastAppend.get(nodeId);
    return last?.message.term === this.#terms.get(nodeId) ? (last ?? null) : null;
  }

  endOf(nodeId: NodeId): LogEnd {
    const log = this.#logOf(nodeId);
    if (log === null) return { index: 0, term: 0 };
    return { index: log.lastIndex, term: log.termAt(log.lastIndex) };
  }

  #appended(event: NodeEvent, { entries }: BodyOf<"log-appended">): void {
    const [first, last] = [entries[0], entries.at(-1)];
    if (first === undefined || last === undefined) return;
    const messageId = this.#deliveringMessage(last.index, [event.nodeId]);
    const end = { index: last.index, term: last.term };
    const stored = { ...event, fromIndex: first.index, end, messageId };
    this.lastStored.set(event.nodeId, stored);
    remember(this.#stored, stored);
  }

  /** Returns the latest record of a node storing an entry at `index`. */
  storedBefore(nodeId: NodeId, index: LogIndex): StoredEntries | undefined {
    return this.#stored.findLast(
      (stored) =>
        stored.nodeId === nodeId && stored.fromIndex <= index && index <= stored.end.index,
    );
  }

  #sent(event: NodeEvent, { id: messageId, target, message }: BodyOf<"message-sent">): void {
    const { kind, reply, success, term: ofTerm, prevLogIndex, prevLogTerm } = message;
    if (kind !== "vote") return;
    if (reply) {
      if (!success) return;
      const end = this.endOf(event.nodeId);
      remember(this.grants, { ...event, ofTerm, candidateId: target, messageId, end });
      return;
    }
    const known = this.candidacyOf(event.nodeId, ofTerm);
    if (known !== undefined) {
      known.messageIds.set(target, messageId);
      return;
    }
    const end = { index: prevLogIndex, term: prevLogTerm };
    const messageIds = new Map([[target, messageId]]);
    remember(this.candidacies, { ...event, ofTerm, messageIds, ...end });
  }

  #received(event: NodeEvent, { id, message }: BodyOf<"message-received">): void {
    const { kind, reply, prevLogIndex } = message;
    if (reply) return;
    const previousTerm = this.#logOf(event.nodeId)?.termAt(prevLogIndex) ?? 0;
    const append = { ...event, sourceId: id.source, message, messageId: id, previousTerm };
    if (kind === "snapshot") this.lastSnapshot.set(event.nodeId, append);
    if (kind !== "append" && kind !== "heartbeat") return;
    this.lastAppend.set(event.nodeId, append);
    if (message.entryCount > 0) this.#lastEntries.set(event.nodeId, append);
  }

  #commit(event: NodeEvent, index: LogIndex): void {
    if (index <= this.#committedIndex) return;
    this.#committedIndex = index;
    const entryTerm = this.#logOf(event.nodeId)?.termAt(index) ?? 0;
    const holders = [...this.#nodeIds].filter(
      (nodeId) => this.#logOf(nodeId)?.termAt(index) === entryTerm,
    );
    const inTerm = this.#terms.get(event.nodeId) ?? 0;
    const messageId = this.#deliveringMessage(index, holders);
    remember(this.commits, { ...event, index, inTerm, entryTerm, holders, messageId });
  }

  #deliveringMessage(index: LogIndex, holders: readonly NodeId[]): MessageId | null {
    const delivery = holders
      .flatMap((holder) => this.#lastEntries.get(holder) ?? [])
      .find(({ message: { prevLogIndex, entryCount } }) => {
        return index > prevLogIndex && index <= prevLogIndex + entryCount;
      });
    return delivery?.messageId ?? null;
  }

  candidacyOf(nodeId: NodeId, term: Term): Candidacy | undefined {
    return this.candidacies.find((known) => known.nodeId === nodeId && known.ofTerm === term);
  }

  /** Returns the commit that first covered an index. */
  commitOf(index: LogIndex): CommitRecord | null {
    return this.commits.find((commit) => commit.index >= index) ?? null;
  }
}

/** Returns true if one log is at least as up to date as another (section 5.4.1). */
export function isUpToDate(one: LogEnd, other: LogEnd): boolean {
  return one.term === other.term ? one.index >= other.index : one.term > other.term;
}
