/** Detects repeated failed elections while a majority of the nodes is responding. */
import type { BodyOf, MessageSummary, Observation } from "@raftarium/observer";
import type { NodeId, Term } from "@raftarium/raft";
import { richText } from "@raftarium/narration";
import { isUpToDate } from "../explain/timeline.ts";
import { LEADER_LIVENESS_STATEMENT, formatDuration, formatTerms } from "./detector.ts";
import type { DetectedProblem, DetectorContext, LivenessDetector } from "./detector.ts";

/**
 * The number of consecutive failed elections that counts as a problem. If one election in three
 * ends in a split vote, the chance of this many in a row is below 1 in 100,000.
 */
const CONSECUTIVE_FAILURES = 11;

/** Candidacies count as simultaneous within this multiple of the average message latency. */
const SIMULTANEOUS_LATENCY_FACTOR = 3;

type RejectionReason = "later-term" | "has-voted" | "longer-log" | "no-reason";

interface Rejection {
  readonly voterId: NodeId;
  readonly candidateId: NodeId;
  readonly reason: RejectionReason;
}

interface Attempt {
  readonly term: Term;
  /** The time at which each candidate started its election. */
  readonly candidates: Map<NodeId, number>;
  readonly voters: Set<NodeId>;
  readonly rejections: Rejection[];
}

interface VoterState {
  term: Term;
  votedFor: NodeId | null;
  lastAppendUs: number;
}

export class FailedElections implements LivenessDetector {
  readonly #context: DetectorContext;
  /** Elections since the last leader was elected, oldest first. */
  #attempts: Attempt[] = [];
  readonly #voterStates = new Map<NodeId, VoterState>();
  readonly #voteRequests = new Map<string, MessageSummary>();
  /** Moving average of the message latency. */
  #delayUs = 0;

  constructor(context: DetectorContext) {
    this.#context = context;
  }

  take({ nodeId, timeUs, body }: Observation): DetectedProblem | null {
    switch (body.kind) {
      case "node-view":
        this.#updateVoter(nodeId, { term: body.view.term, votedFor: body.view.votedFor });
        return null;
      case "role-changed":
        this.#updateVoter(nodeId, { term: body.term, votedFor: body.votedFor });
        if (body.role === "leader") this.#attempts = [];
        return body.role === "candidate" ? this.#onCandidacy(nodeId, body.term, timeUs) : null;
      case "message-received": {
        const { kind, reply } = body.message;
        this.#delayUs += (timeUs - body.sentAtUs - this.#delayUs) / 16;
        if (kind === "vote" && !reply)
          this.#voteRequests.set(`${body.id.source}>${nodeId}`, body.message);
        if (!reply && (kind === "append" || kind === "heartbeat")) {
          this.#updateVoter(nodeId, { lastAppendUs: timeUs });
        }
        return null;
      }
      case "message-sent":
        if (body.message.kind === "vote" && body.message.reply)
          this.#onVoteResponse(nodeId, body, timeUs);
        return null;
      default:
        return null;
    }
  }

  #updateVoter(nodeId: NodeId, change: Partial<VoterState>): void {
    const known = this.#voterStates.get(nodeId) ?? {
      term: 0,
      votedFor: null,
      lastAppendUs: -Infinity,
    };
    this.#voterStates.set(nodeId, { ...known, ...change });
  }

  #onCandidacy(nodeId: NodeId, term: Term, atUs: number): DetectedProblem | null {
    const same = this.#attempts.find((attempt) => attempt.term === term);
    if (same !== undefined) {
      if (!same.candidates.has(nodeId)) same.candidates.set(nodeId, atUs);
      return null;
    }
    const found = this.#diagnose();
    const candidates = new Map([[nodeId, atUs]]);
    this.#attempts.push({ term, candidates, voters: new Set(), rejections: [] });
    if (this.#attempts.length > 2 * CONSECUTIVE_FAILURES) this.#attempts.shift();
    return found;
  }

  #onVoteResponse(
    voterId: NodeId,
    { target, message }: BodyOf<"message-sent">,
    atUs: number,
  ): void {
    const request = this.#voteRequests.get(`${target}>${voterId}`);
    const attempt = this.#attempts.find(({ term }) => term === request?.term);
    if (request === undefined || attempt === undefined) return;
    attempt.voters.add(voterId);
    if (message.success) return;
    const reason = this.#rejectionReason(voterId, target, request, message.term);
    const hasLeader = reason === "no-reason" && this.#hasRecentLeader(voterId, atUs);
    if (reason !== null && !hasLeader)
      attempt.rejections.push({ voterId, candidateId: target, reason });
  }

  /**
   * Returns true if the voter had a leader recently, which justifies rejecting a vote (section 6).
   */
  #hasRecentLeader(voterId: NodeId, atUs: number): boolean {
    return (this.#voterStates.get(voterId)?.lastAppendUs ?? -Infinity) > atUs - 1_000_000;
  }

  #rejectionReason(
    voterId: NodeId,
    candidateId: NodeId,
    request: MessageSummary,
    term: Term,
  ): RejectionReason | null {
    if (term > request.term) return "later-term";
    const known = this.#voterStates.get(voterId);
    const { votedFor } = known ?? { votedFor: null };
    if (known?.term === request.term && votedFor !== null && votedFor !== candidateId) {
      return "has-voted";
    }
    const end = this.#context.endOf(voterId);
    const theirs = { index: request.prevLogIndex, term: request.prevLogTerm };
    if (end === null || (end.index > 0 && end.term === 0)) return null;
    return isUpToDate(theirs, end) ? "no-reason" : "longer-log";
  }

  #diagnose(): DetectedProblem | null {
    const last = this.#attempts.slice(-CONSECUTIVE_FAILURES);
    if (last.length < CONSECUTIVE_FAILURES) return null;
    const majority = Math.floor(this.#context.nodeCount() / 2) + 1;
    const hasMajority = last.every(
      ({ candidates, voters }) => new Set([...candidates.keys(), ...voters]).size >= majority,
    );
    if (!hasMajority) return null;
    const gaps = last.map(gapOf);
    // Candidacies count as a split vote only if they are nearly simultaneous, because a node that
    // receives a RequestVote in time grants it instead of becoming a candidate.
    const isSplit = gaps.every(
      (gapUs) => gapUs < 1000 + SIMULTANEOUS_LATENCY_FACTOR * this.#delayUs,
    );
    return isSplit ? this.#splitVotes(last, gaps) : this.#rejectedVotes(last);
  }

  #splitVotes(last: readonly Attempt[], gaps: readonly number[]): DetectedProblem {
    const apart = formatDuration(Math.max(...gaps));
    const [first, final] = [last[0]!.term, last.at(-1)!.term];
    const nodeIds = [...new Set(last.flatMap(({ candidates }) => [...candidates.keys()]))];
    return {
      name: "split votes",
      nodeIds,
      sentence: richText`No candidate wins in ${formatTerms(first, final)}: several nodes start each election at once and split the votes. They time out within ${apart} of each other.`,
      section: "5.2",
      cause:
        "Is the election timeout randomized again for each election, over a range much wider than the message latency?",
      lessonId: "split-vote",
      promise: LEADER_LIVENESS_STATEMENT,
    };
  }

  #rejectedVotes(last: readonly Attempt[]): DetectedProblem | null {
    const found = last[0]?.rejections.find(({ voterId, reason }) =>
      last.every(({ rejections }) =>
        rejections.some((other) => other.voterId === voterId && other.reason === reason),
      ),
    );
    if (found === undefined) return null;
    const { voterId, reason } = found;
    const terms = formatTerms(last[0]!.term, last.at(-1)!.term);
    const { naming } = this.#context;
    const { because, ...cause } = REASONS[reason];
    const sentence = richText`${naming.Node(voterId)} rejects vote requests in ${terms}, ${because}. No leader is elected.`;
    const nodeIds = [voterId, found.candidateId];
    return {
      name: "refused votes",
      nodeIds,
      sentence,
      lessonId: null,
      promise: LEADER_LIVENESS_STATEMENT,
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
