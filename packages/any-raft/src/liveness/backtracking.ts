/** Detects a leader that repairs logs too slowly, or that cannot bring a follower up to date. */
import { plainTerm, richText } from "@raftarium/narration";
import type { BodyOf, Observation } from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import { LIKELY_CAUSES } from "../explain/causes.ts";
import type { FindingStep } from "../run.ts";
import { formatDuration } from "./detector.ts";
import type { DetectedProblem, DetectorContext, LivenessDetector } from "./detector.ts";

const REPLICATION = "A leader eventually replicates its log to every follower that responds.";

/** Fewer nextIndex decrements than this are normal, even without fast backtracking. */
const STEPS_MIN = 15;
/** A finished search for the matching entry is reported only if it took at least this long. */
const SLOW_US = 2_000_000;

/** A leader's search for the last entry that it shares with one follower. */
interface Search {
  readonly leaderId: NodeId;
  readonly followerId: NodeId;
  readonly term: Term;
  readonly first: Probe;
  last: Probe;
  /** How often the leader has lowered prevLogIndex by exactly one. */
  singleSteps: number;
  rejections: number;
  lastUs: number;
}

interface Probe extends Pick<FindingStep, "atUs"> {
  readonly index: LogIndex;
  readonly messageId: NonNullable<FindingStep["messageId"]>;
}

function isSlow({ singleSteps, first, last }: Search): boolean {
  return singleSteps >= STEPS_MIN && singleSteps * 2 > first.index - last.index;
}

function durationOf({ first, lastUs }: Search): number {
  return lastUs - first.atUs;
}

/** Detects a leader that lowers nextIndex by one entry for each rejection. */
export class SlowBacktracking implements LivenessDetector {
  readonly #context: DetectorContext;
  readonly #open = new Map<string, Search>();
  /** The latest finished search that was slow enough to report. */
  #slow: Search | null = null;

  constructor(context: DetectorContext) {
    this.#context = context;
  }

  take({ nodeId, timeUs, body }: Observation): null {
    if (body.kind !== "message-sent" && body.kind !== "message-received") return null;
    const { kind, reply, term, success } = body.message;
    if (kind !== "append" && kind !== "heartbeat") return null;
    if (body.kind === "message-sent" && !reply) this.#onRequest(nodeId, body, timeUs);
    if (body.kind !== "message-received" || !reply) return null;
    const link = `${nodeId}>${body.id.source}`;
    const search = this.#open.get(link);
    if (search?.term !== term) return null;
    search.lastUs = timeUs;
    if (success) this.#finish(link);
    else search.rejections += 1;
    return null;
  }

  #onRequest(
    leaderId: NodeId,
    { id, target, message }: BodyOf<"message-sent">,
    atUs: number,
  ): void {
    const link = `${leaderId}>${target}`;
    const probe = { atUs, index: message.prevLogIndex, messageId: id };
    const search = this.#open.get(link);
    if (search?.term === message.term) {
      if (probe.index === search.last.index - 1) search.singleSteps += 1;
      if (probe.index < search.last.index) search.last = probe;
      if (search.rejections > 0) return;
    }
    this.#finish(link);
    const counts = { singleSteps: 0, rejections: 0, lastUs: atUs };
    const { term } = message;
    this.#open.set(link, {
      leaderId,
      followerId: target,
      term,
      first: probe,
      last: probe,
      ...counts,
    });
  }

  #finish(link: string): void {
    const search = this.#open.get(link);
    if (search !== undefined && isSlow(search) && durationOf(search) >= SLOW_US)
      this.#slow = search;
    this.#open.delete(link);
  }

  end(): DetectedProblem | null {
    const open = [...this.#open.values()].filter(isSlow).toSorted((a, b) => b.term - a.term);
    const search = open[0] ?? this.#slow;
    if (search === null) return null;
    const { leaderId, term, first, last } = search;
    const stuck = [...this.#open.values()].filter(
      (other) => other.term === term && other.rejections > 0,
    );
    const all = open.length === 0 ? [search] : stuck;
    const followerIds = all.map(({ followerId }) => followerId).toSorted((a, b) => a - b);
    const rejections = all.reduce((sum, other) => sum + other.rejections, 0);
    const duration = formatDuration(Math.max(...all.map(durationOf)));
    const { naming } = this.#context;
    const step = ({ atUs, index, messageId }: Probe): FindingStep => {
      const words = richText`${naming.Node(leaderId)} sends ${naming.node(search.followerId)} AppendEntries with prevLogIndex ${index}.`;
      return { atUs, nodeId: leaderId, words, messageId };
    };
    return {
      name: "slow backtracking",
      nodeIds: [...followerIds, leaderId],
      atUs: search.lastUs,
      sentence: richText`${naming.Node(leaderId)} leads ${plainTerm(term)}, and its nextIndex goes back by one entry at a time. It has received ${rejections} rejections and no success from ${naming.nodes(followerIds)} in ${duration}.`,
      steps: [step(first), step(last)],
      section: "5.3",
      cause:
        "Does a rejection name the conflicting term and its first index, and does the leader use them to skip a whole term at once? Does it retry at once, instead of with the next heartbeat?",
      lessonId: "log-repair",
      promise: REPLICATION,
    };
  }
}

const REPEATS_MAX = 20;

/** Detects a follower that is sent the same snapshot again and again. */
export class RepeatedSnapshots implements LivenessDetector {
  readonly #context: DetectorContext;
  readonly #streaks = new Map<NodeId, { readonly key: string; readonly count: number }>();
  /** The followers whose leader has received a reply since it last sent them a snapshot. */
  readonly #answered = new Set<NodeId>();

  constructor(context: DetectorContext) {
    this.#context = context;
  }

  take({ nodeId, body }: Observation): DetectedProblem | null {
    if (body.kind === "message-received" && body.message.reply) {
      const { kind, success } = body.message;
      if (kind === "snapshot" && success) this.#answered.add(body.id.source);
      else if (success) this.#streaks.delete(body.id.source);
    }
    if (body.kind !== "message-sent") return null;
    const { target, message } = body;
    if (message.kind !== "snapshot" || message.reply || message.offset > 0) return null;
    if (!this.#answered.delete(target)) return null;
    const key = `${message.term} ${message.prevLogIndex}`;
    const before = this.#streaks.get(target);
    const count = before?.key === key ? before.count + 1 : 1;
    this.#streaks.set(target, { key, count });
    if (count !== REPEATS_MAX) return null;
    const { naming } = this.#context;
    return {
      name: "repeated snapshot",
      nodeIds: [target, nodeId],
      sentence: richText`${naming.Node(nodeId)} has sent ${naming.node(target)} the snapshot with last included index ${message.prevLogIndex} ${count} times. It gets replies, but no AppendEntries succeeds in between.`,
      ...LIKELY_CAUSES.snapshotProgress,
      promise: REPLICATION,
    };
  }
}
