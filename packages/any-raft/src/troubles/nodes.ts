/** Detects a node whose term increases too fast, and a node that stops printing. */
import type { Observation } from "@raftarium/observer";
import type { NodeId, Term } from "@raftarium/raft";
import { say } from "@raftarium/words";
import { SHOULD_LEAD, durationText } from "./trouble.ts";
import type { FoundTrouble, Surroundings, Watch } from "./trouble.ts";

const ELECTIONS_MAX = 20;
/** An election needs one round trip, which is two message latencies. */
const MESSAGES = 2;

interface Standing {
  readonly sinceUs: number;
  readonly count: number;
  readonly term: Term;
}

/** Detects a node that starts new elections faster than vote responses can arrive. */
export class RunawayTerm implements Watch {
  readonly #around: Surroundings;
  readonly #standing = new Map<NodeId, Standing>();
  /** Moving average of the message latency. */
  #delayUs = 0;

  constructor(around: Surroundings) {
    this.#around = around;
  }

  take({ nodeId, timeUs, body }: Observation): FoundTrouble | null {
    if (body.kind === "message-received") {
      this.#delayUs += (timeUs - body.sentAtUs - this.#delayUs) / 16;
    }
    if (body.kind !== "role-changed") return null;
    if (body.role !== "candidate") {
      this.#standing.delete(nodeId);
      return null;
    }
    const before = this.#standing.get(nodeId) ?? { sinceUs: timeUs, count: 0, term: 0 };
    if (before.term === body.term) return null;
    const standing = { ...before, term: body.term, count: before.count + 1 };
    this.#standing.set(nodeId, standing);
    const spentUs = timeUs - standing.sinceUs;
    const isTooSoon = spentUs < ELECTIONS_MAX * MESSAGES * this.#delayUs;
    if (standing.count !== ELECTIONS_MAX || !isTooSoon) return null;
    const name = this.#around.naming.Node(nodeId);
    return {
      name: "runaway term",
      nodeIds: [nodeId],
      sentence: say`${name} has started ${standing.count} elections in ${durationText(spentUs)}, faster than responses can arrive: a message takes ${durationText(this.#delayUs)}.`,
      section: "5.6",
      cause:
        "Is the election timer reset when an election starts? The timeout must be much longer than the message latency.",
      lessonId: "split-vote",
      promise: SHOULD_LEAD,
    };
  }
}

const MESSAGES_MAX = 30;
/**
 * Shortest silence that is reported. Load delays a node briefly, but a deadlock lasts to the end.
 */
const SILENT_US_MIN = 2_000_000;
const SILENT_SHARE_MIN = 0.5;

interface Saying {
  readonly atUs: number;
  /** Number of messages that other nodes have sent to the node since `atUs`. */
  readonly sentCount: number;
}

/** Detects a node that has not stopped but prints nothing, although messages are sent to it. */
export class SilentNodes implements Watch {
  readonly #around: Surroundings;
  readonly #saying = new Map<NodeId, Saying>();
  #firstUs: number | null = null;
  #nowUs = 0;

  constructor(around: Surroundings) {
    this.#around = around;
  }

  take({ nodeId, timeUs, body }: Observation): null {
    this.#firstUs ??= timeUs;
    this.#nowUs = timeUs;
    if (body.kind === "health-changed") {
      this.#saying.delete(nodeId);
      return null;
    }
    this.#saying.set(nodeId, { atUs: timeUs, sentCount: 0 });
    if (body.kind === "message-sent") {
      const other = this.#saying.get(body.target);
      if (other !== undefined) {
        this.#saying.set(body.target, { ...other, sentCount: other.sentCount + 1 });
      }
    }
    return null;
  }

  end(): FoundTrouble | null {
    const wholeUs = this.#nowUs - (this.#firstUs ?? 0);
    const longUs = Math.max(SILENT_US_MIN, SILENT_SHARE_MIN * wholeUs);
    const silent = [...this.#saying].find(
      ([, { atUs, sentCount }]) => sentCount >= MESSAGES_MAX && this.#nowUs - atUs >= longUs,
    );
    if (silent === undefined) return null;
    const [nodeId, { atUs, sentCount }] = silent;
    const name = this.#around.naming.Node(nodeId);
    return {
      name: "silent node",
      nodeIds: [nodeId],
      sentence: say`${name} has printed nothing in the last ${durationText(this.#nowUs - atUs)}, while others sent it ${sentCount} messages.`,
      section: null,
      cause:
        "Unless the test stopped the node: is it waiting for a lock that it already holds, or on a channel that has no reader?",
      lessonId: null,
      promise: "A running node responds to messages.",
    };
  }
}
