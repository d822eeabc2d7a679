/** Detects a node whose term increases too fast, and a node that stops printing. */
import type { Observation } from "@raftarium/observer";
import type { NodeId, Term } from "@raftarium/raft";
import { richText } from "@raftarium/narration";
import { LEADER_LIVENESS_STATEMENT, formatDuration } from "./detector.ts";
import type { DetectedProblem, DetectorContext, LivenessDetector } from "./detector.ts";

const ELECTIONS_MAX = 20;
/** An election needs one round trip, which is two message latencies. */
const MESSAGES_PER_ROUND_TRIP = 2;

interface ElectionStreak {
  readonly sinceUs: number;
  readonly count: number;
  readonly term: Term;
}

/** Detects a node that starts new elections faster than vote responses can arrive. */
export class RunawayTerm implements LivenessDetector {
  readonly #context: DetectorContext;
  readonly #streaks = new Map<NodeId, ElectionStreak>();
  /** Moving average of the message latency. */
  #delayUs = 0;

  constructor(context: DetectorContext) {
    this.#context = context;
  }

  take({ nodeId, timeUs, body }: Observation): DetectedProblem | null {
    if (body.kind === "message-received") {
      this.#delayUs += (timeUs - body.sentAtUs - this.#delayUs) / 16;
    }
    if (body.kind !== "role-changed") return null;
    if (body.role !== "candidate") {
      this.#streaks.delete(nodeId);
      return null;
    }
    const before = this.#streaks.get(nodeId) ?? { sinceUs: timeUs, count: 0, term: 0 };
    if (before.term === body.term) return null;
    const streak = { ...before, term: body.term, count: before.count + 1 };
    this.#streaks.set(nodeId, streak);
    const spentUs = timeUs - streak.sinceUs;
    const isTooSoon = spentUs < ELECTIONS_MAX * MESSAGES_PER_ROUND_TRIP * this.#delayUs;
    if (streak.count !== ELECTIONS_MAX || !isTooSoon) return null;
    const name = this.#context.naming.Node(nodeId);
    return {
      name: "runaway term",
      nodeIds: [nodeId],
      sentence: richText`${name} has started ${streak.count} elections in ${formatDuration(spentUs)}, faster than responses can arrive: a message takes ${formatDuration(this.#delayUs)}.`,
      section: "5.6",
      cause:
        "Is the election timer reset when an election starts? The timeout must be much longer than the message latency.",
      lessonId: "split-vote",
      promise: LEADER_LIVENESS_STATEMENT,
    };
  }
}

const MESSAGES_MAX = 30;
/**
 * The shortest silence of a node that is reported. Load delays a node only briefly, whereas a
 * deadlock lasts until the run ends.
 */
const SILENT_US_MIN = 2_000_000;
const SILENT_SHARE_MIN = 0.5;

interface LastActivity {
  readonly atUs: number;
  /** Number of messages that other nodes have sent to the node since `atUs`. */
  readonly sentCount: number;
}

/** Detects a node that has not stopped but prints nothing, although messages are sent to it. */
export class SilentNodes implements LivenessDetector {
  readonly #context: DetectorContext;
  readonly #lastActivity = new Map<NodeId, LastActivity>();
  #firstUs: number | null = null;
  #nowUs = 0;

  constructor(context: DetectorContext) {
    this.#context = context;
  }

  take({ nodeId, timeUs, body }: Observation): null {
    this.#firstUs ??= timeUs;
    this.#nowUs = timeUs;
    if (body.kind === "health-changed") {
      this.#lastActivity.delete(nodeId);
      return null;
    }
    this.#lastActivity.set(nodeId, { atUs: timeUs, sentCount: 0 });
    if (body.kind === "message-sent") {
      const other = this.#lastActivity.get(body.target);
      if (other !== undefined) {
        this.#lastActivity.set(body.target, { ...other, sentCount: other.sentCount + 1 });
      }
    }
    return null;
  }

  end(): DetectedProblem | null {
    const wholeUs = this.#nowUs - (this.#firstUs ?? 0);
    const longUs = Math.max(SILENT_US_MIN, SILENT_SHARE_MIN * wholeUs);
    const silent = [...this.#lastActivity].find(
      ([, { atUs, sentCount }]) => sentCount >= MESSAGES_MAX && this.#nowUs - atUs >= longUs,
    );
    if (silent === undefined) return null;
    const [nodeId, { atUs, sentCount }] = silent;
    const name = this.#context.naming.Node(nodeId);
    return {
      name: "silent node",
      nodeIds: [nodeId],
      sentence: richText`${name} has printed nothing in the last ${formatDuration(this.#nowUs - atUs)}, while others sent it ${sentCount} messages.`,
      section: null,
      cause:
        "Unless the test stopped the node: is it waiting for a lock that it already holds, or on a channel that has no reader?",
      lessonId: null,
      promise: "A running node responds to messages.",
    };
  }
}
