/** Detects repeated failed elections while a majority of the nodes is responding. */
import type { BodyOf, MessageSummary, Observation } from "@raftarium/observer";
import type { NodeId, Term } from "@raftarium/raft";
import { say } from "@raftarium/words";
import { isUpToDate } from "../explain/chronicle.ts";
import { SHOULD_LEAD, durationText, termsText } from "./trouble.ts";
import type { FoundTrouble, Surroundings, Watch } from "./trouble.ts";

/** If one election in three is split, this many fail in a row less than once in 100,000 times. */
const IN_A_ROW = 11;

/** Candidacies count as simultaneous within this multiple of the average message latency. */
const TOO_LATE = 3;

type Why = "later-term" | "has-voted" | "longer-log" | "no-reason";

interface Refusal {
  readonly voterId: NodeId;
  readonly candidateId: NodeId;
  readonly why: Why;
}

interface Attempt {
  readonly term: Term;
  /** The time at which each candidate started its election. */
  readonly candidates: Map<NodeId, number>;
  readonly voters: Set<NodeId>;
  readonly refusals: Refusal[];
}

interface Known {
  term: Term;
  votedFor: NodeId | null;
  heardUs: number;
}

export class FailedElections implements Watch {
  readonly #around: Surroundings;
  /** Elections since the last leader was elected, oldest first. */
  #attempts: Attempt[] = [];
  readonly #known = new Map<NodeId, Known>();
  readonly #asked = new Map<string, MessageSummary>();
  /** Moving average of the message latency. */
  #delayUs = 0;

  constructor(around: Surroundings) {
    this.#around = around;
  }

  take({ nodeId, timeUs, body }: Observation): FoundTrouble | null {
    switch (body.kind) {
      case "node-view":
        this.#know(nodeId, { term: body.view.term, votedFor: body.view.votedFor });
        return null;
      case "role-changed":
        this.#know(nodeId, { term: body.term, votedFor: body.votedFor });
        if (body.role === "leader") this.#attempts = [];
        return body.role === "candidate" ? this.#stands(nodeId, body.term, timeUs) : null;
      case "message-received": {
        const { kind, reply } = body.message;
        this.#delayUs += (timeUs - body.sentAtUs - this.#delayUs) / 16;
        if (kind === "vote" && !reply) this.#asked.set(`${body.id.source}>${nodeId}`, body.message);
        if (!reply && (kind === "append" || kind === "heartbeat")) {
          this.#know(nodeId, { heardUs: timeUs });
        }
        return null;
      }
      case "message-sent":
        if (body.message.kind === "vote" && body.message.reply) this.#answers(nodeId, body, timeUs);
        return null;
      default:
        return null;
    }
  }

  #know(nodeId: NodeId, change: Partial<Known>): void {
    const known = this.#known.get(nodeId) ?? { term: 0, votedFor: null, heardUs: -Infinity };
    this.#known.set(nodeId, { ...known, ...change });
  }

  #stands(nodeId: NodeId, term: Term, atUs: number): FoundTrouble | null {
    const same = this.#attempts.find((attempt) => attempt.term === term);
    if (same !== undefined) {
      if (!same.candidates.has(nodeId)) same.candidates.set(nodeId, atUs);
      return null;
    }
    const found = this.#judge();
    const candidates = new Map([[nodeId, atUs]]);
    this.#attempts.push({ term, candidates, voters: new Set(), refusals: [] });
    if (this.#attempts.length > 2 * IN_A_ROW) this.#attempts.shift();
    return found;
  }

  #answers(voterId: NodeId, { target, message }: BodyOf<"message-sent">, atUs: number): void {
    const asked = this.#asked.get(`${target}>${voterId}`);
    const attempt = this.#attempts.find(({ term }) => term === asked?.term);
    if (asked === undefined || attempt === undefined) return;
    attempt.voters.add(voterId);
    if (message.success) return;
    const why = this.#whyRefused(voterId, target, asked, message.term);
    const isLoyal = why === "no-reason" && this.#heardLately(voterId, atUs);
    if (!isLoyal) attempt.refusals.push({ voterId, candidateId: target, why });
  }

  /**
   * Returns true if the voter had a leader recently, which justifies rejecting a vote (section 6).
   */
  #heardLately(voterId: NodeId, atUs: number): boolean {
    return (this.#known.get(voterId)?.heardUs ?? -Infinity) > atUs - 1_000_000;
  }

  #whyRefused(voterId: NodeId, candidateId: NodeId, asked: MessageSummary, term: Term): Why {
    if (term > asked.term) return "later-term";
    const known = this.#known.get(voterId);
    const { votedFor } = known ?? { votedFor: null };
    if (known?.term === asked.term && votedFor !== null && votedFor !== candidateId) {
      return "has-voted";
    }
    const end = this.#around.endOf(voterId);
    const theirs = { index: asked.prevLogIndex, term: asked.prevLogTerm };
    const isUnknown = end.index > 0 && end.term === 0;
    return isUnknown || !isUpToDate(theirs, end) ? "longer-log" : "no-reason";
  }

  #judge(): FoundTrouble | null {
    const last = this.#attempts.slice(-IN_A_ROW);
    if (last.length < IN_A_ROW) return null;
    const majority = Math.floor(this.#around.nodeCount() / 2) + 1;
    const areHeard = last.every(
      ({ candidates, voters }) => new Set([...candidates.keys(), ...voters]).size >= majority,
    );
    if (!areHeard) return null;
    const gaps = last.map(gapOf);
    // A node that receives a RequestVote in time grants it instead of becoming a candidate.
    const isSplit = gaps.every((gapUs) => gapUs < 1000 + TOO_LATE * this.#delayUs);
    return isSplit ? this.#split(last, gaps) : this.#refused(last);
  }

  #split(last: readonly Attempt[], gaps: readonly number[]): FoundTrouble {
    const apart = durationText(Math.max(...gaps));
    const [first, final] = [last[0]!.term, last.at(-1)!.term];
    const nodeIds = [...new Set(last.flatMap(({ candidates }) => [...candidates.keys()]))];
    return {
      name: "split votes",
      nodeIds,
      sentence: say`No candidate wins in ${termsText(first, final)}: several nodes start each election at once and split the votes. They time out within ${apart} of each other.`,
      section: "5.2",
      cause:
        "Is the election timeout randomized again for each election, over a range much wider than the message latency?",
      lessonId: "split-vote",
      promise: SHOULD_LEAD,
    };
  }

  #refused(last: readonly Attempt[]): FoundTrouble | null {
    const found = last[0]?.refusals.find(({ voterId, why }) =>
      last.every(({ refusals }) =>
        refusals.some((other) => other.voterId === voterId && other.why === why),
      ),
    );
    if (found === undefined) return null;
    const { voterId, why } = found;
    const terms = termsText(last[0]!.term, last.at(-1)!.term);
    const { naming } = this.#around;
    const { because, ...cause } = REASONS[why];
    const sentence = say`${naming.Node(voterId)} rejects vote requests in ${terms}, ${because}. No leader is elected.`;
    const nodeIds = [voterId, found.candidateId];
    return {
      name: "refused votes",
      nodeIds,
      sentence,
      lessonId: null,
      promise: SHOULD_LEAD,
      ...cause,
    };
  }
}

/** Returns the time between the first two candidacies, or Infinity if there was only one. */
function gapOf({ candidates }: Attempt): number {
  const [first = 0, second = Infinity] = [...candidates.values()].toSorted((a, b) => a - b);
  return second - first;
}

const REASONS = {
  "later-term": {
    because: "because it is in a later term each time",
    section: "5.1",
    cause: "Does a candidate adopt the higher term of a rejection?",
  },
  "has-voted": {
    because: "because it has already voted for another node each time",
    section: "5.2",
    cause:
      "Does a node vote for itself when it receives RequestVote, or keep its vote when the term increases?",
  },
  "longer-log": {
    because: "because its own log is more up to date each time",
    section: "5.2",
    cause:
      "Why does that node not start an election itself? Only a message from the leader or granting a vote resets the election timer; rejecting a vote does not.",
  },
  "no-reason": {
    because: "although it has not voted in those terms and its log is not more up to date",
    section: "5.2",
    cause: "Is votedFor cleared whenever the term increases?",
  },
} as const;
