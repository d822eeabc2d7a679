/** The words of the core: plain data in (inputs) and plain data out (effects). */
import type { NodeId, NodeIds, Addresses, Term, LogIndex, Ticket, RequestId } from "./messages.ts";
import type { Role, Entry, Configuration, HardState, SnapshotMetadata } from "./messages.ts";
import type { DirectoryId, Exclusion, Message, Sender } from "./messages.ts";
import type { CoreObservation, ReplicationState } from "./observations.ts";

export type * from "./messages.ts";
export type * from "./observations.ts";

// --- inputs -------------------------------------------------------------------------------

export type Proposal = Readonly<{
  id: RequestId;
  data: Uint8Array;
  /** The command frees space, so it is accepted even when disks are full. */
  freesSpace?: boolean;
}>;

export type ConfigurationChange = Readonly<
  | { kind: "add-learner"; nodeId: NodeId; address: string }
  | { kind: "promote"; nodeId: NodeId }
  | { kind: "remove"; nodeId: NodeId }
  /** From now on the member is at this address, and whoever speaks for it from elsewhere is ignored. */
  | { kind: "move"; nodeId: NodeId; address: string }
  /** Any change at once, by joint consensus. Addresses of new members included. */
  | { kind: "replace"; voters: NodeIds; learners: NodeIds; addresses: Addresses }
>;

export type Input = Readonly<
  | { kind: "tick" }
  /** `sender` left out: the peer runs a version that doesn't send it. */
  | { kind: "message"; from: NodeId; message: Message; sender?: Sender }
  | { kind: "propose"; proposals: readonly Proposal[] }
  /** Everything up to and including this ticket is durable. */
  | { kind: "persisted"; ticket: Ticket }
  /** The state machine has applied (or restored) everything up to and including `index`. */
  | { kind: "applied"; index: LogIndex }
  | { kind: "read"; id: RequestId }
  | { kind: "change-configuration"; id: RequestId; change: ConfigurationChange }
  | { kind: "transfer-leadership"; to: NodeId }
  /**
   * Time out now: start an election without waiting for the timer. With `endedTerm` without a
   * pre-vote, too: the caller knows that whoever led that term, or an earlier one, leads no more.
   */
  | { kind: "campaign"; endedTerm?: Term | null }
  /**
   * The caller's own snapshot at `index` is durable: the log before it may go; with `short`, for want
   * of space, also what slow followers may need of it.
   */
  | { kind: "snapshot-saved"; index: LogIndex; short?: boolean }
  /** There is no space for the leader's snapshot that was coming in; nothing is left of it. */
  | { kind: "snapshot-dropped" }
  | SnapshotChunk
  /** The transport lost its connection to a peer: probe before streaming again. */
  | { kind: "unreachable"; nodeId: NodeId }
  /** From now on this node's disk is full (what is promised still fits), or has room again. */
  | { kind: "disk-space"; full: boolean }
  /**
   * Other times from now on. Not with leaseReads: a lease rests on times that are the same on all
   * nodes.
   */
  | { kind: "times"; times: RaftTimes }
>;

/** Answers a `read-snapshot-chunk` effect. `data` null: that snapshot is gone, start over. */
export type SnapshotChunk = Readonly<{
  kind: "snapshot-chunk";
  to: NodeId;
  snapshotIndex: LogIndex;
  offset: number;
  data: Uint8Array | null;
  done: boolean;
}>;

// --- effects ------------------------------------------------------------------------------

export type ProposalRefusal =
  | "not-leader"
  /** Leadership is being handed over; retry in a moment. */
  | "transferring"
  /** Too many uncommitted bytes; retry later. */
  | "overloaded"
  /** No majority has room on its disks: only what frees space is taken. */
  | "disk-full"
  /** A configuration change is pending, or nothing of this term is committed yet. */
  | "configuration-pending"
  /** The change makes no sense: already a member, not a learner, not caught up... */
  | "invalid";

export type ReadRefusal = "not-leader" | "leader-changed" | "no-leader";

export type Effect = Readonly<
  /**
   * Make durable, in this order: drop the log from `entries[0].index` on, append `entries`, save
   * `hardState`. Answer with `persisted` once all of it is on disk. `hardState` null: unchanged.
   * `sync` is always true.
   */
  | {
      kind: "persist";
      ticket: Ticket;
      hardState: HardState | null;
      entries: readonly Entry[];
      sync: boolean;
    }
  /**
   * Write a chunk of a leader's snapshot. With `done` the snapshot takes the place of the log up
   * to its index (of the whole log, if that does not hold its last entry), atomically.
   */
  | {
      kind: "persist-snapshot-chunk";
      ticket: Ticket;
      snapshot: SnapshotMetadata;
      offset: number;
      data: Uint8Array;
      done: boolean;
    }
  /** The rest of the leader's snapshot that was coming in will not come: remove what there is. */
  | { kind: "drop-snapshot" }
  | { kind: "send"; to: NodeId; message: Message }
  /** Committed entries, each exactly once, in order, without gaps. Answer with `applied`. */
  | { kind: "apply"; entries: readonly Entry[] }
  /** Replace the state machine by the installed snapshot. Answer with `applied`. */
  | { kind: "restore"; snapshot: SnapshotMetadata }
  /** The log up to and including this index is no longer needed. */
  | { kind: "compact"; throughIndex: LogIndex }
  | {
      kind: "read-snapshot-chunk";
      to: NodeId;
      snapshotIndex: LogIndex;
      offset: number;
      bytesMax: number;
    }
  /** The proposal (or configuration change) is in the log here; it is not committed yet. */
  | { kind: "proposal-accepted"; id: RequestId; index: LogIndex; term: Term }
  /** The proposal never entered the log and never will. */
  | { kind: "proposal-refused"; id: RequestId; reason: ProposalRefusal; leaderId: NodeId | null }
  /** The state machine, as it is now, answers this read linearizably. */
  | { kind: "read-ready"; id: RequestId; index: LogIndex }
  | { kind: "read-refused"; id: RequestId; reason: ReadRefusal; leaderId: NodeId | null }
  /** The configuration in force changed (on append, on truncation, or by a snapshot). */
  | { kind: "configuration"; configuration: Configuration; index: LogIndex }
  /** From now on this node takes no part, and will not learn what becomes of its proposals. */
  | { kind: "excluded"; exclusion: Exclusion }
  | { kind: "observe"; observation: CoreObservation }
>;

// --- construction -------------------------------------------------------------------------

/** A source of chance, handed in: a seeded one makes a run that can be repeated. */
export interface Random {
  /** A whole number from `min` to `max`, both included. */
  integer(min: number, max: number): number;
}

/** What storage found at start. */
export interface RecoveredState {
  readonly hardState: HardState;
  readonly snapshot: SnapshotMetadata | null;
  /** Contiguous; the first follows the snapshot (or index 0). */
  readonly entries: readonly Entry[];
}

export interface RaftTimes {
  readonly heartbeatTicks: number;
  /** The election timeout is drawn from electionTicksMin to electionTicksMax at each reset. */
  readonly electionTicksMin: number;
  readonly electionTicksMax: number;
}

export interface RaftOptions extends RaftTimes {
  readonly id: NodeId;
  /**
   * From 1 up; greater at every start of this node, even after a crash. So answers to requests from
   * before the restart are recognised, even within one term.
   */
  readonly incarnation: number;
  /** Identifies this node's data directory. Left out: directories are not checked. */
  readonly directoryId?: DirectoryId;
  /** Where the others are to reach this node. Left out: it says nothing of it. */
  readonly address?: string;
  /** Where this node's operator has members, if that is news to the log: see `newsOf`. */
  readonly namedAddresses?: Addresses;
  /** In force before any entry or snapshot says otherwise. No voters: wait to be added. */
  readonly initialConfiguration: Configuration;
  readonly recovered: RecoveredState;
  readonly random: Random;
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  /** Serve reads without a round while the lease holds. Not linearizable under clock faults. */
  readonly leaseReads: boolean;
  /**
   * From 0 up. A leader hands over to a voter of a higher priority that has caught up, after a
   * calm while. Who wins an election does not depend on it.
   */
  readonly priority: number;
  readonly entriesPerAppendMax: number;
  readonly bytesPerAppendMax: number;
  readonly inflightAppendsMax: number;
  readonly inflightBytesMax: number;
  readonly uncommittedBytesMax: number;
  readonly snapshotChunkBytes: number;
  /** Entries kept behind a snapshot, so that a slightly slow follower needs none. Of large ones, fewer. */
  readonly trailingEntries: number;
  /** Emit `observe` effects from the start; `setObserving` changes it. */
  readonly observing: boolean;
}

export interface PeerProgress {
  readonly nodeId: NodeId;
  readonly state: ReplicationState;
  readonly matchIndex: LogIndex;
  readonly nextIndex: LogIndex;
  readonly inflightCount: number;
  readonly recentlyActive: boolean;
  /**
   * When it last answered, or became a peer of this leader, in ticks since the node's start.
   * Compare it with earlier values.
   */
  readonly lastHeardTick?: number;
  /** False: it answers, but lacks what was in the log an election timeout ago. */
  readonly gettingOn?: boolean;
  /** As the peer last said; 0: not known yet. */
  readonly priority: number;
  /** As the peer last said; false until then. */
  readonly diskFull?: boolean;
  /** As the peer said; 0: not known yet. */
  readonly directoryId: DirectoryId;
}

/** What is cheap to ask for, as often as you like. */
export interface BasicStatus {
  readonly id: NodeId;
  readonly role: Role;
  readonly term: Term;
  readonly votedFor: NodeId | null;
  readonly leaderId: NodeId | null;
  readonly commitIndex: LogIndex;
  readonly appliedIndex: LogIndex;
}

/** Everything a person may want to know, at one moment. Arrays are copies. */
export interface RaftStatus extends BasicStatus {
  /** Left out: it takes part. */
  readonly exclusion?: Exclusion;
  /**
   * Peers that are ignored because they came with another data directory than the cluster knows.
   * Left out: none.
   */
  readonly strangers?: NodeIds;
  /** Of the option `namedAddresses`, what the log doesn't say yet. Left out: it says all. */
  readonly namedAddresses?: Addresses;
  /** Peers that are ignored because they speak from another address than expected: from where. */
  readonly misplaced?: Addresses;
  /**
   * Where others look for this node: they ignore it where it is. Left out: they don't, or it hears a
   * leader.
   */
  readonly expectedAt?: string;
  readonly durableIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /** The first index still in the log; snapshotIndex + 1 or lower (trailing entries). */
  readonly firstIndex: LogIndex;
  readonly snapshotIndex: LogIndex;
  readonly snapshotTerm: Term;
  readonly electionElapsedTicks: number;
  readonly electionTimeoutTicks: number;
  readonly votesGranted: NodeIds;
  readonly votesRejected: NodeIds;
  readonly configuration: Configuration;
  readonly configurationIndex: LogIndex;
  readonly transferTargetId: NodeId | null;
  /** Empty unless leader. */
  readonly progress: readonly PeerProgress[];
}

/** What a node waits for, besides messages. */
export interface Waiting {
  /** Ticks until it campaigns, or, leading, until its next heartbeat; null: neither will come. */
  readonly timerTicks: number | null;
  /** Something that it gave to storage or the state machine is not done yet. */
  readonly writes: boolean;
}

/** One participant's whole decision-making. See `createRaft`. */
export interface Raft {
  /**
   * Takes one input and decides. Effects are to be carried out in order. Never throws on what a
   * peer or client sent; throws an AssertionError when an invariant of the core itself is broken,
   * after which the process must end.
   */
  step(input: Input): readonly Effect[];
  basicStatus(): BasicStatus;
  status(): RaftStatus;
  waitsFor(): Waiting;
  /**
   * Whether this leader accepts only proposals that free space: its disk is full, or a majority's.
   */
  shortOfSpace(): boolean;
  /** Entries from `from` to `to` (both included) that are still in the log. */
  entries(from: LogIndex, to: LogIndex): readonly Entry[];
  /**
   * What belongs to a snapshot of the state machine at `index`. Null unless `index` is applied
   * and not below the latest snapshot.
   */
  snapshotMetadata(index: LogIndex): SnapshotMetadata | null;
  /** What messages to `target` say of this node: the same object until that changes. */
  senderTo(target: NodeId): Sender;
  /** Where to reach a member. Undefined: that is not known. */
  addressOf(target: NodeId): string | undefined;
  setObserving(observing: boolean): void;
  /** The state itself (`Core`): for whoever copies it, never to decide by. */
  inside(): object;
}
