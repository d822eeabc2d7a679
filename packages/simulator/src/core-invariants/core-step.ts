/** Describes one step of a Raft core to the internal invariants and the cause checks. */
import type { Violation } from "@raftarium/checker";
import type {
  Configuration,
  ConfigurationAt,
  Input,
  Message,
  NodeId,
  RaftOptions,
  Role,
  SnapshotMetadata,
} from "@raftarium/raft";

export interface PeerView {
  readonly state: string;
  readonly matchIndex: number;
  readonly nextIndex: number;
  readonly readRound: number;
  readonly inflightCount: number;
  readonly inflightBytesTotal: number;
  readonly snapshot: { readonly metadata: SnapshotMetadata } | null;
  readonly directoryId: number;
}

export interface ReadView {
  readonly id: number;
  readonly from: NodeId;
}

/** The fields of the core that the checks read. `status()` is too slow to call in every step. */
export interface CoreView {
  readonly id: NodeId;
  readonly options: RaftOptions;
  readonly now: number;
  readonly leaderLeaseUntilTick: number;
  readonly exclusion: string | null;
  readonly restoring: object | null;
  readonly withheld: readonly { readonly to: NodeId; readonly message: Message }[];
  readonly role: Role;
  readonly term: number;
  readonly votedFor: NodeId | null;
  readonly leaderId: NodeId | null;
  readonly votes: ReadonlyMap<NodeId, boolean>;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly snapshot: SnapshotMetadata | null;
  readonly configurations: readonly ConfigurationAt[];
  readonly registeredConfiguration: Configuration | null;
  readonly configuration: Configuration;
  readonly configurationIndex: number;
  readonly electionElapsedTicks: number;
  readonly electionTimeoutTicks: number;
  readonly unwritten: boolean;
  readonly termStartIndex: number;
  readonly steadySinceTick: number;
  readonly uncommittedBytes: number;
  readonly transfer: {
    readonly targetId: NodeId;
    readonly sinceTick: number;
    readonly sent: boolean;
  } | null;
  readonly peers: ReadonlyMap<NodeId, PeerView>;
  readonly reads: {
    readonly inflight: readonly ReadView[];
    readonly inflightRound: number;
    readonly leaseVoid: boolean;
    readonly confirmed: readonly (ReadView & { readonly index: number })[];
  };
  readonly log: {
    readonly baseIndex: number;
    readonly lastIndex: number;
    readonly lastTerm: number;
    readonly durableIndex: number;
    term(index: number): number | null;
    byteCount(from: number, to: number): number;
  };
}

/** The facts about a core's surroundings, which the simulator or the model checker provides. */
export interface CoreHost {
  /** Reports a violation. The text follows the name of the node, so it begins with a verb. */
  fail(invariant: Violation["invariant"], detail: string): void;
  /** Returns true if the node's disk has its vote for itself in `term`, or a later term. */
  hasDurableOwnVote(term: number): boolean;
  /** Returns the index through which the node's disk has its log. */
  durableIndex(): number;
  /**
   * Returns true if the configuration lists this process as a member, rather than another copy of
   * its data directory.
   */
  isListedIn(configuration: Configuration): boolean;
  /**
   * Returns true if the two configurations assign the member to different copies of its data
   * directory.
   */
  isReplaced(nodeId: NodeId, before: Configuration, after: Configuration): boolean;
  /** Returns true if a lease lets this leader confirm a read without a quorum. */
  holdsLease(): boolean;
}

/** One step's input and effects, and the state before it. One object is reused for all steps. */
export class CoreStep {
  input: Input = { kind: "tick" };
  /** The message that the step processed, or null if the input was not a message. */
  message: Message | null = null;
  from: NodeId = 0;
  /** The time at which `message` was sent. */
  sentAtUs = 0;
  /** False if `message` came from an impostor, so that it must not count toward any quorum. */
  isFromMember = true;
  /** The number of ticks since the node started, including this step's. */
  ticks = 0;

  roleBefore: Role = "follower";
  termBefore = 0;
  votedForBefore: NodeId | null = null;
  commitIndexBefore = 0;
  lastIndexBefore = 0;
  lastTermBefore = 0;
  durableIndexBefore = 0;
  elapsedTicksBefore = 0;
  configurationBefore: Configuration;
  configurationIndexBefore = 0;
  transferBefore: CoreView["transfer"] = null;
  /** The matchIndex and nextIndex of the sender of `message` before the step. */
  matchIndexBefore = 0;
  nextIndexBefore = 0;

  constructor(core: CoreView) {
    this.configurationBefore = core.configuration;
  }

  /** Records the state of the core before it processes `input`. */
  begin(core: CoreView, input: Input): void {
    this.input = input;
    this.message = input.kind === "message" ? input.message : null;
    if (input.kind === "message") {
      this.from = input.from;
      const peer = core.peers.get(input.from);
      this.matchIndexBefore = peer?.matchIndex ?? 0;
      this.nextIndexBefore = peer?.nextIndex ?? 0;
    } else if (input.kind === "tick") this.ticks += 1;
    this.roleBefore = core.role;
    this.termBefore = core.term;
    this.votedForBefore = core.votedFor;
    this.commitIndexBefore = core.commitIndex;
    this.lastIndexBefore = core.log.lastIndex;
    this.lastTermBefore = core.log.lastTerm;
    this.durableIndexBefore = core.log.durableIndex;
    this.elapsedTicksBefore = core.electionElapsedTicks;
    this.configurationBefore = core.configuration;
    this.configurationIndexBefore = core.configurationIndex;
    this.transferBefore = core.transfer;
  }
}

/**
 * Returns true if the nodes that `counts` selects are a majority of the voters and, during joint
 * consensus, of the outgoing voters. It shares no code with the implementation.
 */
export function isQuorum(
  { voters, votersOutgoing }: Configuration,
  counts: (nodeId: NodeId) => boolean,
): boolean {
  if (!isMajority(voters, counts)) return false;
  return votersOutgoing.length === 0 || isMajority(votersOutgoing, counts);
}

function isMajority(voters: readonly NodeId[], counts: (nodeId: NodeId) => boolean): boolean {
  let count = 0;
  for (const nodeId of voters) if (counts(nodeId)) count += 1;
  return count * 2 > voters.length;
}

export function isVoter({ voters, votersOutgoing }: Configuration, nodeId: NodeId): boolean {
  return voters.includes(nodeId) || votersOutgoing.includes(nodeId);
}

export function committedConfigurationOf({ configurations, commitIndex }: CoreView): Configuration {
  const committed = configurations.findLast((at) => at.configurationIndex <= commitIndex);
  return (committed ?? configurations[0]!).configuration;
}

/** Returns true if the active configuration is joint or not known to be committed. */
export function areVotersChanging(core: CoreView): boolean {
  return core.configurationIndex > core.commitIndex || core.configuration.votersOutgoing.length > 0;
}

export function formatNodeIds(nodeIds: Iterable<NodeId>): string {
  return [...nodeIds].toSorted((left, right) => left - right).join(", ") || "none";
}
