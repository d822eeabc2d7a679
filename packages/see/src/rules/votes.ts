/** Checks the rules for elections: one vote per term, the election restriction, and majorities. */
import { INVARIANTS } from "@raftarium/checker";
import { plainTerm, richText } from "@raftarium/narration";
import { dropOldest } from "@raftarium/observer";
import type { NodeId, Term } from "@raftarium/raft";
import { LIKELY_CAUSES } from "../explain/causes.ts";
import { commitStep, electionSteps, entriesStoredStep } from "../explain/commits.ts";
import { formatLogEnd } from "../explain/format.ts";
import { sourceLinesOfState } from "../explain/source-lines.ts";
import { isUpToDate } from "../explain/timeline.ts";
import type { NodeState } from "../node-state.ts";
import type { LogEnd } from "../printed-log.ts";
import { mayDeliverEntry, type InboxRequest } from "../rpc/inbox.ts";
import type { FindingStep } from "../run.ts";
import { REMEMBERED_TERMS_MAX } from "./history.ts";
import { describeRule, type BrokenRule, type RuleCheck, type RuleContext } from "./rule.ts";
import type { StateChangeStep, ReceiveStep, SendStep, NodeStep } from "../step.ts";
import { mergeStepsByTime } from "./steps.ts";

interface Candidacy {
  readonly atUs: number;
  /** The end of the candidate's printed log, or null if it is unknown. */
  readonly end: LogEnd | null;
}

interface Vote {
  readonly candidateId: NodeId;
  readonly atUs: number;
  readonly incarnation: number;
}

/** The evidence about the election of one term. */
class Election {
  readonly candidacies = new Map<NodeId, Candidacy>();
  /** The candidates whose output shows that they sent a RequestVote in this term. */
  readonly requesters = new Set<NodeId>();
  /** Each node's first vote according to its state. */
  readonly printed = new Map<NodeId, Vote>();
  /** Each node's first vote according to the messages that its peers have received. */
  readonly delivered = new Map<NodeId, Vote>();
  /** The votes for which there is any evidence, as "voter>candidate". */
  readonly support = new Set<string>();
  /** The votes already checked against the election restriction, as "voter>candidate". */
  readonly compared = new Set<string>();
  /** The votes that a reply has granted, as "voter>candidate". */
  readonly granted = new Set<string>();
  /** Findings about a printed vote, which hold only if a reply grants that vote. */
  readonly unconfirmed = new Map<string, BrokenRule>();
  readonly doubleVoters = new Set<NodeId>();
}

export class VoteRules implements RuleCheck {
  readonly #context: RuleContext;
  readonly #elections = new Map<Term, Election>();
  #printsReplies = false;
  #printsOwnReplies = false;

  constructor(context: RuleContext) {
    this.#context = context;
  }

  take(step: NodeStep): BrokenRule | null {
    if (step.kind === "sent") {
      if (step.rpc !== "vote") return null;
      const confirmed = step.summary.reply ? this.#replied(step) : null;
      return this.#sent(step) ?? confirmed;
    }
    if (step.kind === "received") return step.rpc === "vote" ? this.#received(step) : null;
    const { nodeId, role, term, votedFor, log, incarnation } = step.node;
    const election = this.#electionOf(term);
    const atUs = this.#context.nowUs();
    const isSame = step.kind === "changed" && step.before.term === term;
    if (role === "candidate" && !(isSame && step.before.role === role)) {
      election.candidacies.set(nodeId, { atUs, end: log.isKnown ? log.end : null });
    }
    if (votedFor !== null) election.support.add(`${nodeId}>${votedFor}`);
    const known = election.printed.get(nodeId);
    const first = known?.incarnation === incarnation ? known : undefined;
    const isNewVote = !isSame || step.before.votedFor !== votedFor;
    if (first === undefined && votedFor !== null && isNewVote) {
      election.printed.set(nodeId, { candidateId: votedFor, atUs, incarnation });
    }
    if (step.kind === "started") return null;
    const broken = isNewVote ? this.#voted(step, election, first) : null;
    return broken === null ? this.#elected(step, election) : this.#unlessLeader(step.node, broken);
  }

  /** Withdraws a finding about a printed vote if another file shows that it names the leader. */
  #unlessLeader({ nodeId, term, votedFor }: NodeState, broken: BrokenRule): BrokenRule | null {
    if (votedFor === null || votedFor === nodeId) return broken;
    const { absences, history } = this.#context;
    const { granted } = this.#electionOf(term);
    const proof = absences.claim(
      (other) => other === votedFor && !history.hasLed(other, term),
      (lacks) => granted.has(`${nodeId}>${votedFor}`) || lacks(votedFor),
    );
    return proof && { ...broken, proof };
  }

  #electionOf(term: Term): Election {
    let election = this.#elections.get(term);
    if (election === undefined) {
      election = new Election();
      this.#elections.set(term, election);
      dropOldest(this.#elections, REMEMBERED_TERMS_MAX);
    }
    return election;
  }

  #voted({ node, before }: StateChangeStep, election: Election, first?: Vote): BrokenRule | null {
    const { nodeId, term, votedFor } = node;
    // Some programs store the leader in votedFor when it contacts them. That is not a vote.
    if (votedFor === this.#context.history.leaderOf(term)?.nodeId) return null;
    if (first !== undefined && before.term === term && first.candidateId !== votedFor) {
      return this.#doubleVote(nodeId, term, first, votedFor);
    }
    if (votedFor === null || votedFor === nodeId) return null;
    const request = node.inbox
      .pendingFrom(votedFor)
      .findLast(({ rpc, summary }) => rpc === "vote" && summary.term === term);
    const broken = this.#compareLogs(node, before.end, {
      candidateId: votedFor,
      term,
      request,
      election,
    });
    const key = `${nodeId}>${votedFor}`;
    if (broken === null || election.granted.has(key) || !this.#printsOwnReplies) return broken;
    // Some programs store the candidate in votedFor before they decide, and then refuse the vote.
    const source = sourceLinesOfState(node, "vote");
    election.unconfirmed.set(key, { ...broken, source });
    return null;
  }

  /** Uses a vote reply to confirm or discard the vote that the voter's printed state showed. */
  #replied({ node, peer, summary, candidates }: SendStep): BrokenRule | null {
    this.#printsOwnReplies = true;
    const key = `${node.nodeId}>${peer.nodeId}`;
    const term = Math.max(0, ...candidates.map((request) => request.summary.term));
    const { granted, printed, unconfirmed } = this.#electionOf(term);
    if (summary.success) {
      const broken = candidates.every((request) => request.summary.term === term)
        ? unconfirmed.get(key)
        : undefined;
      granted.add(key);
      unconfirmed.delete(key);
      return broken ?? null;
    }
    const isRefused = candidates.length === 1 && !granted.has(key);
    if (isRefused && printed.get(node.nodeId)?.candidateId === peer.nodeId)
      printed.delete(node.nodeId);
    return null;
  }

  #sent({ node, peer, summary, request, candidates }: SendStep): BrokenRule | null {
    const { term, reply, success } = summary;
    const election = this.#electionOf(term);
    if (!reply) election.requesters.add(node.nodeId);
    if (!reply || !success) return null;
    // Some programs fill in the reply's term before they update their own.
    for (const each of [summary, ...candidates.map((other) => other.summary)]) {
      this.#electionOf(each.term).support.add(`${node.nodeId}>${peer.nodeId}`);
    }
    if (request === undefined || candidates.some((other) => other.summary.term !== term))
      return null;
    const { receiver } = request;
    const isRepeated = receiver.term === term && receiver.votedFor === peer.nodeId;
    const isLogChanging = node.inbox.unsettled().some((other) => mayDeliverEntry(other, 0));
    if (isRepeated || isLogChanging) return null;
    return this.#compareLogs(node, receiver.end, {
      candidateId: peer.nodeId,
      term,
      request,
      election,
    });
  }

  #received({ node, peer, summary, requestTerm, isBinding }: ReceiveStep): BrokenRule | null {
    const { reply, success } = summary;
    // A reply may carry the voter's earlier term, so the vote belongs to the term of the request.
    const term = requestTerm ?? summary.term;
    const isTermCertain = !reply || requestTerm !== null || node.term === term;
    this.#printsReplies ||= reply;
    if (reply && !success) return null;
    const election = this.#electionOf(term);
    const candidateId = reply ? node.nodeId : peer.nodeId;
    election.support.add(`${peer.nodeId}>${candidateId}`);
    // Without a printed candidacy, this may be a pre-vote, of which a node can grant several.
    if (!election.candidacies.has(candidateId) || !isTermCertain || !isBinding) return null;
    const first = election.delivered.get(peer.nodeId);
    const vote = { candidateId, atUs: this.#context.nowUs(), incarnation: peer.incarnation };
    if (first === undefined) election.delivered.set(peer.nodeId, vote);
    if (first === undefined || first.candidateId === candidateId) return null;
    return this.#doubleVote(peer.nodeId, term, first, candidateId);
  }

  #doubleVote(nodeId: NodeId, term: Term, first: Vote, secondId: NodeId | null): BrokenRule | null {
    const { doubleVoters } = this.#electionOf(term);
    const { naming, timeline } = this.#context;
    if (doubleVoters.has(nodeId)) return null;
    if (secondId !== null) doubleVoters.add(nodeId);
    const candidate = (id: NodeId): string => (id === nodeId ? "itself" : naming.node(id));
    const step = (atUs: number, id: NodeId): FindingStep => {
      const words = richText`${naming.Node(nodeId)} votes for ${candidate(id)} in ${plainTerm(term)}.`;
      const grant = timeline.grants.find(
        (other) => other.nodeId === nodeId && other.ofTerm === term && other.candidateId === id,
      );
      return {
        atUs,
        nodeId,
        words,
        ...(grant !== undefined && { atUs: grant.atUs, messageId: grant.messageId }),
      };
    };
    const then =
      secondId === null
        ? "then cleared that vote in the same term"
        : `then for ${candidate(secondId)}`;
    return {
      name: "election safety",
      promise: INVARIANTS["election safety"],
      nodeIds: [nodeId],
      sentence: richText`${naming.Node(nodeId)} voted for ${candidate(first.candidateId)} in ${plainTerm(term)}, ${then}.`,
      steps: [
        step(first.atUs, first.candidateId),
        ...(secondId === null ? [] : [step(this.#context.nowUs(), secondId)]),
      ],
      ...LIKELY_CAUSES.votedFor,
    };
  }

  /** Checks the election restriction. The voter's log must be ahead before and after the vote. */
  #compareLogs(voter: NodeState, endBefore: LogEnd | null, ballot: Ballot): BrokenRule | null {
    const { candidateId, term, request, election } = ballot;
    const key = `${voter.nodeId}>${candidateId}`;
    const candidacy = election.candidacies.get(candidateId);
    const theirs = candidateEnd(candidacy, request);
    if (theirs === null || endBefore === null || election.compared.has(key)) return null;
    if (this.#isLateRequest(ballot, theirs)) return null;
    election.compared.add(key);
    const { end } = voter.log;
    if ([endBefore, end].some((own) => own.term === 0 || isUpToDate(theirs, own))) return null;
    const { naming, timeline } = this.#context;
    const commit = timeline.commitOf(end.index);
    const words = richText`${naming.Node(candidateId)} requests votes in ${plainTerm(term)}. Its log ${formatLogEnd(theirs)}.`;
    const atUs = request?.sentAtUs ?? candidacy?.atUs ?? this.#context.nowUs();
    const messageId =
      request?.id ?? timeline.candidacyOf(candidateId, term)?.messageIds.get(voter.nodeId);
    const stored = timeline.lastStored.get(voter.nodeId);
    return {
      ...describeRule("vote for a less up-to-date log"),
      nodeIds: [candidateId, voter.nodeId],
      sentence: richText`${naming.Node(voter.nodeId)} votes for ${naming.node(candidateId)} in ${plainTerm(term)}, although its own log is more up to date: it ${formatLogEnd(end)}, while the candidate's log ${formatLogEnd(theirs)}.`,
      steps: mergeStepsByTime(
        stored === undefined ? [] : [entriesStoredStep(stored, naming)],
        commit?.entryTerm === end.term ? [commitStep(commit, naming)] : [],
        [{ atUs, nodeId: candidateId, words, ...(messageId !== undefined && { messageId }) }],
      ),
      ...LIKELY_CAUSES.upToDate,
    };
  }

  /**
   * Returns true if a request may have been built after its sender's candidacy had ended. It then
   * describes the log that the sender has extended since, which the voter rightly compares.
   */
  #isLateRequest({ candidateId, term, request }: Ballot, endAtCandidacy: LogEnd): boolean {
    // Another file's latest state may be older than the request.
    const sender = this.#context.isMerged ? undefined : this.#context.history.nodeOf(candidateId);
    if (sender?.role === "candidate" && sender.term === term) return false;
    return !isUpToDate(endAtCandidacy, candidateEnd(undefined, request) ?? endAtCandidacy);
  }

  #elected({ node, before }: StateChangeStep, election: Election): BrokenRule | null {
    const { nodeId, role, term } = node;
    const { absences, history, membership, naming, timeline } = this.#context;
    const isElected = role === "leader" && (before.role !== role || before.term !== term);
    // Judge only elections whose messages were printed. Otherwise votes may just be missing.
    if (!isElected || !this.#printsReplies) return null;
    // A winner that raises its term has requested its votes in the term before.
    const earlier = this.#context.isTraced() ? this.#elections.get(before.term) : undefined;
    if (![election, earlier].some((each) => each?.requesters.has(nodeId))) return null;
    const hasNotVoted = (voterId: NodeId): boolean => {
      const voter = history.nodeOf(voterId);
      if (voterId === nodeId || voter?.isVoteKnown !== true || history.isLagging(voterId))
        return false;
      const isAsked = voter.inbox.pendingFrom(nodeId).some(({ summary }) => summary.term === term);
      return !isAsked && !election.support.has(`${voterId}>${nodeId}`);
    };
    const proof = absences.claim(hasNotVoted, (lacks) => membership.hasNoMajorityWithout(lacks));
    if (proof === null) return null;
    const others = membership.voters.filter(hasNotVoted);
    return {
      ...describeRule("election without a majority"),
      nodeIds: [nodeId],
      sentence: richText`${naming.Node(nodeId)} becomes leader of ${plainTerm(term)} in a cluster of ${membership.size}, although ${naming.nodes(others)} did not vote for it in that term.`,
      steps: electionSteps(nodeId, term, timeline, naming).steps,
      ...LIKELY_CAUSES.voteCount,
      proof,
    };
  }
}

interface Ballot {
  readonly candidateId: NodeId;
  readonly term: Term;
  readonly request: InboxRequest | undefined;
  readonly election: Election;
}

/** Returns the end of a candidate's log as it was printed, or else as its request describes it. */
function candidateEnd(candidacy?: Candidacy, request?: InboxRequest): LogEnd | null {
  const claimed =
    request?.hasPosition === true
      ? { index: request.summary.prevLogIndex, term: request.summary.prevLogTerm }
      : null;
  return (
    [candidacy?.end ?? null, claimed].find(
      (end) => end !== null && (end.term > 0 || end.index === 0),
    ) ?? null
  );
}
