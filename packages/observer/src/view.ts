/**
 * Defines `ClusterView`, the state of the whole cluster at one point in time, as folded from its
 * observations.
 *
 * All objects here are immutable, so callers can keep a view. Unchanged parts are shared between
 * snapshots, so `===` detects changes.
 */
import type { CommitQuorum, Configuration, LogIndex, NodeId, Term } from "@raftarium/raft";
import type { ClientFinding, ClientState, OutputLine } from "./client-observation.ts";
import type { ClientOutage } from "./clients/outages.ts";
import type { BatchCommandView, EntryView, NodeView } from "./node-view.ts";
import type {
  BodyOf,
  DelayedEvent,
  Health,
  LinkView,
  LoadView,
  MessageId,
  Observation,
  RaftTiming,
  SitePlacement,
  RefusedVote,
  RequestOutcome,
} from "./observation.ts";
import type { HostFaults } from "./host-faults/descriptors.ts";

export type ConnectionState = BodyOf<"connection-changed">["state"];
export type DropReason = BodyOf<"message-dropped">["reason"];
export type TransferPhase = BodyOf<"transfer-changed">["phase"];

/** A snapshot transfer to or from one peer. */
export type SnapshotTransferView = Omit<BodyOf<"snapshot-transfer">, "kind"> & {
  readonly atUs: number;
};

/** The responses that a node has received in an election or pre-vote. */
export type ElectionView = Omit<BodyOf<"votes-changed">, "kind" | "refusal"> & {
  /** The rejected votes for which the voter gave a reason. */
  readonly refusals: readonly RefusedVote[];
};

/** An entry that a leader committed, and the voters that had acknowledged it by then. */
export interface CommitDecision {
  /** Present if too few voters had acknowledged the entry, which only a bug allows. */
  readonly lacksQuorum?: true;
  readonly index: LogIndex;
  readonly acknowledgedBy: readonly NodeId[];
}

export interface EarlierConfiguration {
  readonly configuration: Configuration;
  readonly throughIndex: LogIndex;
}

/** The `bug` of a node that runs an edited packages/raft. The edit may be harmless. */
export const EDITED = "edited";

/** The `cause` of a process that an exception or a failed assertion ended. */
export const UNCAUGHT_ERROR_CAUSE = "exit 70";

/** Returns true if a process ended with the message of a real or simulated disk's failure. */
export function isDiskErrorExit(exit: Pick<ClusterNode, "cause" | "lastWords">): boolean {
  return exit.cause === "exit 1" && /the disk (?:returned|has failed)/u.test(exit.lastWords);
}

/** A node's self-reported state (`NodeView`) combined with what its supervisor reports. */
export interface ClusterNode extends NodeView, HostFaults {
  /**
   * False until the node has sent a full view in this incarnation. Until then, the other fields
   * hold the last known state.
   */
  readonly known: boolean;
  readonly health: Health;
  /** The time of the last health change in microseconds, or 0 if health was never reported. */
  readonly healthAtUs: number;
  /** The time at which the current process was first seen running. A pause does not change it. */
  readonly upSinceUs?: number;
  /** The process id, or 0 if the node has no process. */
  readonly pid: number;
  /** The node's address as host:port, or empty until it is reported. */
  readonly address: string;
  /** The exit reason, such as "SIGKILL" or "exit 1". Empty if the process has not exited. */
  readonly cause: string;
  readonly lastWords: string;
  /**
   * A description of the bug that was deliberately enabled in this node to demonstrate the
   * checkers, or `EDITED`.
   */
  readonly bug?: string;
  /**
   * The node's most recent election. Cleared when the node learns of another leader, steps down,
   * votes or campaigns again.
   */
  readonly election?: ElectionView;
  /**
   * For each voter that has replied to an edited node since its last role change, whether a reply
   * granted a vote in that election.
   */
  readonly voteReplies?: Readonly<Record<NodeId, boolean>>;
  /** The votes that have reached the node after it had won the election of `term`. */
  readonly lateVotes?: { readonly term: Term; readonly voters: readonly NodeId[] };
  /** Present if the node's last role change was a campaign that the user requested. */
  readonly wasToldToCampaign?: true;
  readonly commitAtUs: number;
  /** The last commit that the node decided as leader. Omitted if it has reported none. */
  readonly lastCommit?: CommitDecision;
  readonly connections: ReadonlyMap<NodeId, ConnectionState>;
  /** The target of the leadership transfer in progress, or null if there is none. */
  readonly transferTargetId: NodeId | null;
  /**
   * While time is frozen, the microseconds until the node's timer fires, or null if it has no
   * timer.
   */
  readonly timerLeftUs?: number | null;
  /** While time is frozen, the node's first few delayed events. Omitted if it has none. */
  readonly delayedEvents?: readonly DelayedEvent[];
  /** The latest snapshot transfer for each peer and direction. */
  readonly snapshotTransfers: readonly SnapshotTransferView[];
  /** True if the node's current configuration is committed. */
  readonly configurationCommitted: boolean;
  /** Earlier configurations, oldest first, each with the last index to which it applied. */
  readonly earlierConfigurations?: readonly EarlierConfiguration[];
  /**
   * The index range in which the node's entries were truncated and replaced by another leader's
   * entries.
   */
  readonly takenBack?: { readonly fromIndex: LogIndex; readonly throughIndex: LogIndex };
  /**
   * The maximum error of an attached node's timestamps. Omitted for nodes that the supervisor
   * started.
   */
  readonly clockErrorUs?: number;
  /** The timeouts and rules of an attached node's own configuration, if the node reports them. */
  readonly configuredTiming?: RaftTiming;
  /**
   * The name and version of the server if it is not Raftarium, such as "etcd 3.4.23". Such servers
   * report less.
   */
  readonly program?: string;
  /** Problems that the third-party server reports, or empty if there are none. */
  readonly trouble?: string;
  /**
   * The sequence number of the node's latest observation in this incarnation. Omitted until the
   * first one.
   */
  readonly lastSequence?: number;
  /**
   * The number of this node's observations that were lost, from skipped sequence numbers and
   * reported gaps.
   */
  readonly lostCount: number;
  /**
   * The clients that have watches on this node. Omitted if there are none or the node does not
   * report them.
   */
  readonly watching?: Omit<BodyOf<"watchers-changed">, "kind">;
}

/** All leases, as most recently reported by a leader. */
export interface LeasesView extends Pick<BodyOf<"leases-changed">, "leases" | "otherCount"> {
  readonly nodeId: NodeId;
  readonly atUs: number;
}

/** A batch of watch events that was sent to a client. */
export interface WatchDeliveryView extends Omit<BodyOf<"watcher-notified">, "kind"> {
  /** The node that sent the watch events. */
  readonly nodeId: NodeId;
  readonly atUs: number;
}

/**
 * The way in which a message's flight ended. `lost` means that the receiver's process exited before
 * delivery.
 */
export type FlightEnd = "received" | "dropped" | "lost";

/** A message, tracked from when it is sent until shortly after it is delivered or dropped. */
export interface MessageFlight extends Omit<BodyOf<"message-received">, "kind"> {
  /** The message id in the form `source.incarnation.sequence`. */
  readonly key: string;
  readonly source: NodeId;
  /**
   * The time at which the receiver's fault-injection gate will deliver the message, or null if the
   * message is held or its arrival has not been reported.
   */
  readonly dueAtUs: number | null;
  /**
   * True if the receiver holds the message back until the user steps it through or unfreezes time.
   */
  readonly held: boolean;
  /**
   * If the message is held because time is frozen, the microseconds of cluster time until its
   * delivery.
   */
  readonly leftUs?: number;
  readonly endedAtUs: number | null;
  readonly end: FlightEnd | null;
  readonly dropReason: DropReason | null;
}

/**
 * The value that a serializable read returned, and the value committed at that time. Null means
 * that the key did not exist.
 */
export interface StaleRead {
  readonly read: string | null;
  readonly committed: string | null;
}

/** A log entry that a leader appended for a request. */
export interface ProposalView {
  readonly leaderId: NodeId;
  readonly index: LogIndex;
  readonly term: Term;
  /** The outcome that the entry stores for a definition's command, which holds if it is committed. */
  readonly command?: BatchCommandView;
  /**
   * Set once this entry, or another one, is committed at `index`. It changes to `ignored` if the
   * entry is a batch that the replicas ignore, because an earlier batch is missing.
   */
  readonly fate?: "committed" | "overwritten" | "ignored";
  /** True if the entry is committed, but its session has not executed the write. */
  readonly isSkipped?: true;
  readonly settledAtUs?: number;
  /** The leader that committed the entry, and its quorum. Omitted if they were not reported. */
  readonly commit?: CommitQuorum & { readonly leaderId: NodeId; readonly term: Term };
  /** The index of a later leader's own entry, whose commit included this one (section 5.4.2). */
  readonly committedWithIndex?: LogIndex;
  /** True if an entry of a later term is committed before `index`, so this one cannot commit. */
  readonly isSuperseded?: true;
}

/** A leader's permission to serve linearizable reads (ReadIndex, thesis 6.4). */
export interface ReadConfirmation {
  readonly leaderId: NodeId;
  readonly atUs: number;
  /** The nodes that confirmed the leadership. Omitted if the leader did not wait for a quorum. */
  readonly quorum?: readonly NodeId[];
  readonly byLease?: boolean;
}

/** Returns true if a leader that did not wait for a quorum relied on its lease. */
export function isLeaseRead(
  { byLease }: Pick<ReadConfirmation, "byLease">,
  leader: ClusterNode | undefined,
): boolean {
  // Older versions do not report it. A correct leader skips the quorum only with a lease.
  return byLease ?? leader?.bug === undefined;
}

/** A client's request, as the nodes report it. */
export interface RequestView
  extends
    Omit<BodyOf<"request-started">, "kind">,
    Pick<BodyOf<"request-finished">, "returned" | "isKeyMissing" | "txnSucceeded"> {
  /** The node that received the request from the client. */
  readonly nodeId: NodeId;
  readonly startedAtUs: number;
  readonly forwardedTo: NodeId | null;
  /** The way to the leader and the way back. Each is omitted unless its link has a delay. */
  readonly outbound?: RelayTransit;
  readonly inbound?: RelayTransit;
  /** The log index at which the request was proposed, or null if it has not been proposed. */
  readonly index: LogIndex | null;
  readonly term: Term | null;
  /** The outcome, or null while the request is in flight. */
  readonly outcome: RequestOutcome | null;
  readonly detail: string;
  readonly durationUs: number;
  readonly finishedAtUs: number | null;
  /** The cluster's speed. Omitted if it changed or time froze during the request. */
  readonly steadySpeed?: number;
  /** True if the client had canceled the request, or if its own timeout ended the request. */
  readonly clientGaveUp?: boolean;
  /** True if the client stopped waiting, so that the node's `outcome` never reached it. */
  readonly isCanceled?: true;
  /** Set if the request was a serializable read that returned a stale value. */
  readonly stale?: StaleRead;
  /** For a serializable read of a key that the view lacks, the committed entries that it did not see. */
  readonly unappliedCount?: number;
  /** The last confirmation that the leader gave while this linearizable read was waiting. */
  readonly confirmation?: ReadConfirmation;
  /** True if the process that received the request exited without responding. */
  readonly abandoned?: true;
  /** The log entries of all attempts. Read them with `proposalsOf`. */
  readonly proposals?: readonly ProposalView[];
  /** The fate of the last entry, in the keyframes of recordings up to version 0.4.0. */
  readonly settled?: "done" | "overruled";
  /** The client's earlier attempts at the same request, oldest first. */
  readonly earlier?: readonly RequestAttemptView[];
  /** The start of the first attempt. Omitted if there was only one. */
  readonly firstStartedAtUs?: number;
}

/** A forwarded request or its response on a link. Read it with `transitFractionAt`. */
export interface RelayTransit {
  /** The longest time that the link takes, in cluster time. */
  readonly durationUs: number;
  /** The fraction of the link that was covered at `atUs`: the start, a change of speed or a step. */
  readonly fraction: number;
  readonly atUs: number;
}

export type RequestAttemptView = Pick<RequestView, "nodeId" | "forwardedTo" | "outcome" | "detail">;

export interface ViolationView extends Omit<BodyOf<"invariant-violated">, "kind"> {
  readonly atUs: number;
  /** The process that reported its own divergence. Omitted for a violation by the cluster. */
  readonly reporter?: Pick<Observation, "nodeId" | "incarnation">;
}

export interface ClusterView {
  /** The number of observations that have been folded into this view. */
  readonly version: number;
  /** The latest observation timestamp, in microseconds. */
  readonly timeUs: number;
  /** A simulation's own clock at the latest observation. It lags behind `timeUs` on a slow host. */
  readonly virtualUs?: number;
  /** The nodes, sorted by id. */
  readonly nodes: readonly ClusterNode[];
  readonly messages: ReadonlyMap<string, MessageFlight>;
  /** The links that have or once had a fault, keyed by `linkKey`. */
  readonly links: ReadonlyMap<string, LinkView>;
  /** Seconds of cluster time per second of wall-clock time. */
  readonly speed: number;
  readonly frozen: boolean;
  /** The playground's default speed. Omitted once the user has chosen a speed. */
  readonly defaultSpeed?: number;
  /** The cluster time that is added to every link so that each hop can be followed. */
  readonly extraDelayMs?: number;
  /** True for a simulation that started without PreVote and CheckQuorum. See `electionRulesOf`. */
  readonly basicElections?: boolean;
  /** The timing override. Omitted if the nodes use their configured timing. */
  readonly timing?: RaftTiming;
  /** The sites of the nodes. Omitted if all nodes are in one site. */
  readonly sites?: SitePlacement;
  /** The background load. Omitted if no load has been reported. */
  readonly load?: LoadView;
  /** The membership changes in progress, such as "remove node 3". Omitted if there has been none. */
  readonly pendingMembership?: readonly string[];
  /** Present while the steady writer is running. */
  readonly hasSteadyWrites?: true;
  /** Present in the middle of an idle period whose heartbeats and timers a replay has omitted. */
  readonly omitsHeartbeats?: true;
  /** At most `REQUESTS_IN_VIEW_MAX` recent requests, oldest first. */
  readonly requests: ReadonlyMap<string, RequestView>;
  /** The leases. Omitted if no node has reported any. */
  readonly leases?: LeasesView;
  /** The newest few watch notifications, oldest first. Omitted if there have been none. */
  readonly notified?: readonly WatchDeliveryView[];
  /** The clients that the nodes have identified, oldest first. Omitted if there have been none. */
  readonly clients?: readonly ClientState[];
  /** The newest outages of clients, oldest first. Omitted if there have been none. */
  readonly outages?: readonly ClientOutage[];
  /** The newest findings about clients, oldest first. Omitted if there have been none. */
  readonly findings?: readonly ClientFinding[];
  /** The newest lines of output of programs under test, oldest first. Omitted if there are none. */
  readonly output?: readonly (OutputLine & { readonly atUs: number })[];
  readonly violations: readonly ViolationView[];
  /**
   * The numbers of messages that were received, dropped and omitted since the start of the fold.
   */
  readonly receivedCount: number;
  readonly droppedCount: number;
  readonly omittedCount: number;
  /** The number of client requests that were counted but not reported individually. */
  readonly omittedRequestCount: number;
  /** The number of observations that were lost before they reached the fold. */
  readonly lostCount: number;
}

/**
 * Returns true for the `gap` observation that the stream merger emits when a message's arrival was
 * observed but its sending was not. The message is still displayed, so this gap does not count as
 * lost observations.
 */
export function isUnseenSend({ nodeId, sequence, body }: Observation): boolean {
  return body.kind === "gap" && nodeId !== 0 && sequence === 0;
}

export const REQUESTS_IN_VIEW_MAX = 200;
/** The maximum number of messages in a view. The oldest are dropped first. */
export const MESSAGES_IN_VIEW_MAX = 4000;
export const VIOLATIONS_IN_VIEW_MAX = 20;
/** The time for which an ended message stays in the view, so that its end can be animated. */
export const ENDED_MESSAGE_RETENTION_US = 700_000;

export function linkKey(source: NodeId, target: NodeId): string {
  return `${source}>${target}`;
}

export function linksByKey(links: readonly LinkView[]): ReadonlyMap<string, LinkView> {
  return new Map(links.map((link) => [linkKey(link.source, link.target), link]));
}

export function messageKey(id: MessageId): string {
  return `${id.source}.${id.incarnation}.${id.sequence}`;
}

export function nodeById(view: ClusterView, nodeId: NodeId): ClusterNode | undefined {
  return view.nodes.find((node) => node.nodeId === nodeId);
}

/**
 * Returns true unless the node has crashed or stopped. Starting and paused nodes count as having a
 * process.
 */
export function hasProcess({ health }: Pick<ClusterNode, "health">): boolean {
  return health !== "crashed" && health !== "stopped";
}

/**
 * Returns true if the node has a process but is excluded from the cluster or runs at an unexpected
 * address.
 */
export function isExcluded(node: ClusterNode): boolean {
  return hasProcess(node) && (node.exclusion !== undefined || node.expectedAt !== undefined);
}

/** Returns true if a slow disk holds back a write of a frozen node. */
export function hasDelayedWrite({ health, delayedEvents = [] }: ClusterNode): boolean {
  return health === "running" && delayedEvents.some(({ kind }) => kind === "write");
}

/** Returns true if the playground only observes the node, and did not start it. */
export function isAttached({ clockErrorUs }: Pick<ClusterNode, "clockErrorUs">): boolean {
  return clockErrorUs !== undefined;
}

/** Returns true if the node has lost its data directory, or is new and has received nothing yet. */
export function hasNoData({ known, configuration, lastIndex, program }: ClusterNode): boolean {
  return known && program === undefined && lastIndex === 0 && configuration.voters.length === 0;
}

/** Returns true for a node that is down or silent, and has never reported its state. */
export function isUnobserved({ known, term, health }: ClusterNode): boolean {
  return !known && term === 0 && health !== "running" && health !== "starting";
}

/**
 * Returns the wall-clock length of a node's tick in microseconds, or 0 if it is unknown or time is
 * frozen. A leader reports no timer, but the nodes of a playground differ only in their clock rates.
 */
export function tickUsOf({ nodes }: ClusterView, node: ClusterNode): number {
  const hasTicks = (each: ClusterNode): boolean =>
    each.health === "running" && (each.timer?.tickUs ?? 0) > 0;
  const timed = node.timer !== null || isAttached(node) ? node : (nodes.find(hasTicks) ?? node);
  return ((timed.timer?.tickUs ?? 0) * timed.clockRate) / node.clockRate;
}

/** Returns true if the nodes run without a process. */
export function isSimulated({ nodes }: Pick<ClusterView, "nodes">): boolean {
  return nodes.some((node) => node.health === "running" && node.pid === 0 && !isAttached(node));
}

/** Returns true if the node is a candidate or a pre-candidate. */
export function isCampaigning({ role }: Pick<ClusterNode, "role">): boolean {
  return role === "candidate" || role === "pre-candidate";
}

/**
 * Returns the role to display. The `role` field of a node that is down holds its last role, which
 * no longer applies.
 */
export function displayedRoleOf({
  health,
  role,
}: Pick<ClusterNode, "health" | "role">): ClusterNode["role"] {
  return health === "running" || health === "paused" || role === "learner" ? role : "follower";
}

/**
 * Returns the current leader: the running node with the highest term among those that claim
 * leadership. A stale leader that was partitioned or paused may claim leadership too.
 */
export function leaderOf<Node extends Pick<ClusterNode, "role" | "health" | "term">>({
  nodes,
}: {
  readonly nodes: Iterable<Node>;
}): Node | undefined {
  let leader: Node | undefined;
  for (const node of nodes) {
    if (node.role !== "leader" || node.health !== "running") continue;
    if (leader === undefined || node.term > leader.term) leader = node;
  }
  return leader;
}

/**
 * Returns the last term that had a leader, provided that no live process is a leader any more and
 * so none can hold a leader lease. Returns null if some node may still be a leader.
 */
export function endedTermOf(
  nodes: readonly Pick<ClusterNode, "nodeId" | "health" | "role" | "term" | "leaderId">[],
): Term | null {
  const alive = nodes.filter(hasProcess);
  if (alive.some(({ role }) => role === "leader")) return null;
  let [lastTerm, lastId]: [Term, NodeId | null] = [0, null];
  for (const { term, leaderId } of nodes) {
    if (leaderId !== null && term > lastTerm) [lastTerm, lastId] = [term, leaderId];
  }
  const last = alive.find(({ nodeId }) => nodeId === lastId);
  // The node may already be the leader even though it has not reported that yet.
  const mayLead = last !== undefined && (last.term < lastTerm || last.role === "candidate");
  return mayLead ? null : lastTerm;
}

/** The highest index known to be committed anywhere. */
export function committedIndex(view: ClusterView): LogIndex {
  let index = 0;
  for (const node of view.nodes) index = Math.max(index, node.commitIndex);
  return index;
}

/** Returns the node's entry at `index`, or undefined if that entry is not in the view. */
export function entryAt({ entries }: ClusterNode, index: LogIndex): EntryView | undefined {
  const entry = entries[index - (entries[0]?.index ?? 0)];
  return entry?.index === index ? entry : undefined;
}

/** Returns the term of a node's entry, or null if the view does not show that entry. */
export function termAt(node: ClusterNode, index: LogIndex): Term | null {
  if (index === 0) return 0;
  // A snapshot's term is 0 if it was not observed.
  const hasSnapshotTerm = index === node.snapshotIndex && node.snapshotTerm > 0;
  return entryAt(node, index)?.term ?? (hasSnapshotTerm ? node.snapshotTerm : null);
}

/** Returns true if a node's log ends before an index, or is seen to have another term there. */
export function lacksEntry(node: ClusterNode, index: LogIndex, term: Term): boolean {
  return node.lastIndex < index || (termAt(node, index) ?? term) !== term;
}

/** Returns the term of the node's last entry, or undefined if the view does not show it. */
export function lastTermOf(node: ClusterNode): Term | undefined {
  return termAt(node, node.lastIndex) ?? undefined;
}

export function hasEditedNode({ nodes }: ClusterView): boolean {
  return nodes.some(({ bug }) => bug === EDITED);
}

/**
 * Returns the cluster's first violation, because later ones are usually its consequences at nodes
 * that did nothing wrong. Without one, it returns a node's own report.
 */
export function currentViolationOf(view: ClusterView): ViolationView | undefined {
  return (
    view.violations.find(({ reporter }) => reporter === undefined) ?? currentDivergenceOf(view)
  );
}

/**
 * Returns the latest report of a node that still holds. A divergence ends when the node restarts or
 * is removed, because a restarted node that still differs reports it again.
 */
export function currentDivergenceOf({ violations, nodes }: ClusterView): ViolationView | undefined {
  return violations.findLast(
    ({ reporter }) =>
      reporter !== undefined &&
      nodes.some(
        (node) => node.nodeId === reporter.nodeId && node.incarnation <= reporter.incarnation,
      ),
  );
}

/**
 * Returns true if the view already has this invariant violation. A violation is reported again
 * whenever the state is resent.
 */
export function isKnownViolation(view: ClusterView, explanation: string, atUs: number): boolean {
  return view.violations.some((known) => known.atUs === atUs && known.explanation === explanation);
}
