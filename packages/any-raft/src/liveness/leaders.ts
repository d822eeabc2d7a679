/** Detects leaders that send no heartbeats, never catch a follower up, or fail to step down. */
import type { BodyOf, Observation } from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import { plainTerm, richText } from "@raftarium/narration";
import { LEADER_LIVENESS_STATEMENT, formatDuration } from "./detector.ts";
import type { DetectedProblem, DetectorContext, LivenessDetector } from "./detector.ts";

/**
 * A problem is reported only after this many occurrences, because an overloaded host may cause one
 * or two.
 */
const OCCURRENCES_MIN = 3;

/**
 * If a leader sends this many requests to one follower in one term, the program is assumed to
 * implement heartbeats.
 */
const HEARTBEATS_MIN = 5;

interface SentRequests {
  readonly atUs: number;
  readonly term: Term;
  readonly count: number;
}

interface Suspicion {
  readonly followerId: NodeId;
  readonly silentUs: number;
}

/** Detects followers that start elections because their live leader sends them nothing. */
export class SilentLeaders implements LivenessDetector {
  readonly #context: DetectorContext;
  readonly #leaders = new Map<NodeId, { readonly term: Term; readonly sinceUs: number }>();
  /** The requests sent in the leader's term, keyed by leader and follower. */
  readonly #sent = new Map<string, SentRequests>();
  #hasHeartbeats = false;
  readonly #lastRequestUs = new Map<NodeId, number>();
  /**
   * Leaders that are suspected of sending no heartbeats, because a follower started an election. A
   * suspicion counts only once the leader logs another event, because until then its process may
   * simply have stopped.
   */
  readonly #suspicions = new Map<NodeId, Suspicion>();
  readonly #counts = new Map<NodeId, number>();

  constructor(context: DetectorContext) {
    this.#context = context;
  }

  take(observation: Observation): DetectedProblem | null {
    const { nodeId, timeUs, body } = observation;
    const found = this.#confirmSuspicion(nodeId, body.kind);
    if (body.kind === "node-view") this.#leaders.delete(nodeId);
    if (body.kind === "role-changed") {
      if (body.role === "candidate") this.#suspect(nodeId, timeUs);
      if (body.role !== "leader") this.#leaders.delete(nodeId);
      else if (this.#leaders.get(nodeId)?.term !== body.term) {
        this.#leaders.set(nodeId, { term: body.term, sinceUs: timeUs });
      }
    }
    if (body.kind === "message-sent" && !body.message.reply) {
      this.#onSent(nodeId, body.target, timeUs);
    }
    if (body.kind === "message-received" && !body.message.reply)
      this.#lastRequestUs.set(nodeId, timeUs);
    return found;
  }

  #suspect(followerId: NodeId, atUs: number): void {
    // If the program is known to send heartbeats, assume that a silent leader was merely delayed,
    // and report nothing.
    if (this.#hasHeartbeats) return;
    for (const [leaderId, { sinceUs }] of this.#leaders) {
      const sent = this.#sent.get(`${leaderId}>${followerId}`);
      const sentUs = Math.max(sinceUs, sent?.atUs ?? sinceUs);
      // A message that was sent but not received is the network's fault, not the leader's.
      const isDelivered =
        sent === undefined || sent.atUs <= (this.#lastRequestUs.get(followerId) ?? -Infinity);
      if (leaderId !== followerId && isDelivered && atUs > sentUs) {
        this.#suspicions.set(leaderId, { followerId, silentUs: atUs - sentUs });
      }
    }
  }

  #onSent(leaderId: NodeId, followerId: NodeId, atUs: number): void {
    const term = this.#leaders.get(leaderId)?.term;
    if (term === undefined) return;
    const link = `${leaderId}>${followerId}`;
    const before = this.#sent.get(link);
    const count = before?.term === term ? before.count + 1 : 1;
    this.#sent.set(link, { atUs, term, count });
    this.#hasHeartbeats ||= count >= HEARTBEATS_MIN;
  }

  /**
   * Confirms a suspected problem when the leader prints another event, which shows that the leader
   * was running and could have sent messages.
   */
  #confirmSuspicion(nodeId: NodeId, kind: Observation["body"]["kind"]): DetectedProblem | null {
    const suspicion = this.#suspicions.get(nodeId);
    const leads = this.#leaders.get(nodeId);
    if (suspicion === undefined) return null;
    this.#suspicions.delete(nodeId);
    if (leads === undefined || kind === "node-view" || kind === "health-changed") return null;
    const count = (this.#counts.get(nodeId) ?? 0) + 1;
    this.#counts.set(nodeId, count);
    if (count !== OCCURRENCES_MIN) return null;
    const { naming } = this.#context;
    const { followerId, silentUs } = suspicion;
    return {
      name: "silent leader",
      nodeIds: [nodeId, followerId],
      sentence: richText`${naming.Node(nodeId)} leads ${plainTerm(leads.term)}, but has sent ${naming.node(followerId)} nothing for ${formatDuration(silentUs)}, so that follower starts an election. This has happened repeatedly.`,
      section: "5.2",
      cause:
        "Does the leader send periodic AppendEntries to every follower, even without new entries, at an interval well below the minimum election timeout?",
      lessonId: "a-leader",
      promise: LEADER_LIVENESS_STATEMENT,
    };
  }
}

const REJECTIONS_MAX = 20;

interface RejectionStreak {
  /** The `prevLogIndex` of the leader's last AppendEntries. */
  readonly prevLogIndex: LogIndex;
  /** True if the follower has sent a rejection since that AppendEntries. */
  readonly isRejected: boolean;
  readonly count: number;
}

/** Detects a leader that keeps resending an AppendEntries that a follower rejects. */
export class RepeatedRejections implements LivenessDetector {
  readonly #context: DetectorContext;
  readonly #terms = new Map<NodeId, Term>();
  readonly #streaks = new Map<string, RejectionStreak>();

  constructor(context: DetectorContext) {
    this.#context = context;
  }

  take({ nodeId, body }: Observation): DetectedProblem | null {
    if (body.kind === "role-changed") this.#terms.set(nodeId, body.term);
    if (body.kind === "message-received") this.#onReceived(nodeId, body);
    return body.kind === "message-sent" ? this.#onSent(nodeId, body) : null;
  }

  #onReceived(leaderId: NodeId, { id, message }: BodyOf<"message-received">): void {
    const { kind, reply, term: responseTerm, success } = message;
    if (!reply || (kind !== "append" && kind !== "heartbeat")) return;
    const link = `${leaderId}>${id.source}`;
    const before = this.#streaks.get(link);
    // Do not count a rejection from a follower in another term: a stale leader is rejected whatever
    // entries it sends.
    const isRejected = !success && responseTerm === this.#terms.get(leaderId);
    if (!isRejected) this.#streaks.delete(link);
    else if (before !== undefined) this.#streaks.set(link, { ...before, isRejected });
  }

  #onSent(leaderId: NodeId, { target, message }: BodyOf<"message-sent">): DetectedProblem | null {
    const { kind, reply, prevLogIndex } = message;
    if (reply || (kind !== "append" && kind !== "heartbeat")) return null;
    const link = `${leaderId}>${target}`;
    const before = this.#streaks.get(link) ?? { prevLogIndex, isRejected: false, count: 0 };
    // Do not count rejections at the start of a compacted log: the earlier entries are in the
    // leader's snapshot, whose transfer may take a while.
    const first = this.#context.firstIndexOf(leaderId);
    const isLower = prevLogIndex < before.prevLogIndex || (first > 1 && prevLogIndex <= first);
    const count = isLower ? 0 : before.count + (before.isRejected ? 1 : 0);
    this.#streaks.set(link, { prevLogIndex, isRejected: false, count });
    if (count !== REJECTIONS_MAX) return null;
    const { naming } = this.#context;
    return {
      name: "left behind",
      nodeIds: [target, leaderId],
      sentence: richText`${naming.Node(target)} has rejected AppendEntries ${count} times in a row, and ${naming.node(leaderId)} still sends the entries after index ${prevLogIndex}.`,
      section: "5.3",
      cause: "Does the leader decrement nextIndex and retry when AppendEntries is rejected?",
      lessonId: "log-repair",
      promise: "A leader eventually replicates its log to every follower that responds.",
    };
  }
}

const IGNORED_REPLIES_MAX = 5;

/** Detects a leader that keeps sending requests after replies have told it of a later term. */
export class StaleLeaders implements LivenessDetector {
  readonly #context: DetectorContext;
  /**
   * For each leader: its term, the later term in a reply that it has just received, and the number
   * of such replies that it has ignored.
   */
  readonly #leaders = new Map<NodeId, { term: Term; laterTerm: Term | null; count: number }>();

  constructor(context: DetectorContext) {
    this.#context = context;
  }

  take({ nodeId, body }: Observation): DetectedProblem | null {
    if (body.kind === "role-changed" && body.role === "leader") {
      this.#leaders.set(nodeId, { term: body.term, laterTerm: null, count: 0 });
    } else if (["role-changed", "node-view", "health-changed"].includes(body.kind)) {
      this.#leaders.delete(nodeId);
    }
    const leader = this.#leaders.get(nodeId);
    if (leader === undefined || !("message" in body)) return null;
    const { kind, reply, term } = body.message;
    if (kind !== "append" && kind !== "heartbeat") return null;
    if (body.kind === "message-received" && reply && term > leader.term) leader.laterTerm = term;
    const { laterTerm } = leader;
    if (body.kind !== "message-sent" || reply || laterTerm === null) return null;
    leader.laterTerm = null;
    leader.count += 1;
    if (leader.count !== IGNORED_REPLIES_MAX) return null;
    return {
      name: "stale leader",
      nodeIds: [nodeId],
      sentence: richText`${this.#context.naming.Node(nodeId)} still sends AppendEntries in ${plainTerm(leader.term)}, although ${leader.count} replies have told it of a later term, most recently ${plainTerm(laterTerm)}.`,
      section: "5.1",
      cause:
        "Does the leader compare the term of every reply with its own, and step down if it is higher?",
      lessonId: "two-leaders",
      promise:
        "Figure 2, All Servers: a node that sees a later term adopts it and becomes a follower.",
    };
  }
}
