/**
 * Checks why a node grants or refuses a vote (paper, sections 5.2 and 5.4.1), its election
 * timer, and the voter's side of a leader lease (thesis, sections 4.2.3 and 6.4.1).
 */
import type { Effect, Message, NodeId, RaftOptions } from "@raftarium/raft";
import type { NodeCauseMonitor } from "@raftarium/sim-environment/checks/monitor";
import { areVotersChanging, isQuorum } from "../core-invariants/core-step.ts";
import type { CoreStep, CoreView } from "../core-invariants/core-step.ts";

type VoteRequest = Extract<Message, { readonly type: "request-vote" }>;
type VoteResponse = Extract<Message, { readonly type: "request-vote-response" }>;

/**
 * Number of equal election timeouts in a row that is reported as a lack of randomization. Random
 * timeouts repeat this often with a probability of at most 2^-64.
 */
const EQUAL_TIMEOUTS_MAX = 64;

export class ElectionChecks {
  readonly #core: CoreView;
  readonly #step: CoreStep;
  readonly #options: RaftOptions;
  readonly #monitor: NodeCauseMonitor;
  /** Until this tick a leader's lease may depend on this node, so it must not vote. */
  #leaseUntilTick: number;
  /** The last term that this node started because of TimeoutNow. */
  #transferTerm = 0;
  /** The last term that this node left to another pre-candidate. */
  #withdrawnTerm = 0;
  #lastTimeoutTicks = 0;
  #equalTimeoutCount = 0;

  constructor(core: CoreView, step: CoreStep, options: RaftOptions, monitor: NodeCauseMonitor) {
    this.#core = core;
    this.#step = step;
    this.#options = options;
    this.#monitor = monitor;
    // A restarted node cannot know whether it confirmed a lease just before it went down.
    const mayHaveConfirmed = options.leaseReads && options.recovered.hardState.term > 0;
    this.#leaseUntilTick = mayHaveConfirmed ? options.electionTicksMin : 0;
  }

  #fail(detail: string): void {
    this.#monitor.fail("rules of Figure 2", detail);
  }

  get #isInLease(): boolean {
    return this.#options.checkQuorum && this.#step.ticks < this.#leaseUntilTick;
  }

  onInput(effects: readonly Effect[]): void {
    const [core, step] = [this.#core, this.#step];
    if (step.message !== null) this.#onMessage(step.message, effects);
    const isNewTerm = core.term !== step.termBefore;
    const isNewVote =
      core.votedFor !== null && (isNewTerm || core.votedFor !== step.votedForBefore);
    if (isNewVote && core.votedFor !== core.id) this.#checkVote(core.votedFor);
    if (core.role === "leader" && step.roleBefore !== "leader") this.#checkVictory();
  }

  #onMessage(message: Message, effects: readonly Effect[]): void {
    const [core, step] = [this.#core, this.#step];
    switch (message.type) {
      case "request-vote":
        this.#onVoteRequest(message);
        if (core.votedFor === step.from && !message.preVote) return;
        if (message.preVote) this.#checkWithdrawal(message);
        else this.#checkRefusal(message, effects);
        break;
      case "request-vote-response":
        this.#onVoteResponse(message);
        break;
      case "timeout-now":
        if (message.term < step.termBefore) break;
        this.#leaseUntilTick = 0;
        this.#transferTerm = message.term + 1;
        return;
      case "append-entries":
      case "install-snapshot":
        if (message.term === core.term) return;
        break;
      default:
    }
    const isFollower = core.role === "follower" && step.roleBefore === "follower";
    if (!isFollower || core.electionElapsedTicks >= step.elapsedTicksBefore) return;
    this.#fail(
      `resets its election timer on ${message.type} from node ${step.from}, ` +
        "although it neither heard from its leader nor granted a vote",
    );
  }

  #onVoteRequest({ term, preVote }: VoteRequest): void {
    const step = this.#step;
    if (preVote && this.#core.term !== step.termBefore) {
      this.#fail(`enters term ${this.#core.term} because of a pre-vote request`);
    }
    if (preVote || term <= step.termBefore || !this.#isInLease) return;
    const hasJustStarted = this.#leaseUntilTick === this.#options.electionTicksMin;
    this.#monitor.reach(
      hasJustStarted
        ? "a vote is requested from a node that has just restarted"
        : "a vote is requested during a leader lease",
    );
  }

  /** Checks that pre-candidates withdraw neither for each other nor forever. */
  #checkWithdrawal({ term, lastLogTerm, lastLogIndex }: VoteRequest): void {
    const { id, role, exclusion } = this.#core;
    const { from, roleBefore, lastTermBefore, lastIndexBefore } = this.#step;
    if (roleBefore !== "pre-candidate" || role === roleBefore || exclusion !== null) return;
    const lead = lastLogTerm - lastTermBefore || lastLogIndex - lastIndexBefore || id - from;
    const withdraws = `withdraws from the pre-vote for term ${term}`;
    if (lead < 0)
      this.#monitor.fail("progress", `${withdraws}, although it has precedence over node ${from}`);
    if (term === this.#withdrawnTerm) this.#monitor.fail("progress", `${withdraws} a second time`);
    this.#withdrawnTerm = term;
  }

  /** Checks the reply to a candidate for which the node has recorded no vote. */
  #checkRefusal(request: VoteRequest, effects: readonly Effect[]): void {
    const { term, votedFor, withheld } = this.#core;
    const { from, termBefore } = this.#step;
    const reply = [...effects.filter((effect) => effect.kind === "send"), ...withheld]
      .filter(({ to, message }) => to === from && message.term === term)
      .map(({ message }) => message)
      .filter((message) => message.type === "request-vote-response")
      .findLast(({ preVote }) => !preVote);
    if (reply?.voteGranted === true) {
      return this.#fail(
        `grants candidate ${from} its vote in term ${term}, but its votedFor is ${votedFor}`,
      );
    }
    if (term === termBefore) return;
    // A node that has just entered the candidate's term has neither a vote nor a leader in it.
    if (reply === undefined) this.#fail(`does not answer candidate ${from} in term ${term}`);
    else this.#checkLogOf(request, false);
  }

  #onVoteResponse({ term, preVote, voteGranted }: VoteResponse): void {
    const { termBefore, roleBefore, isFromMember } = this.#step;
    if (!voteGranted || !isFromMember || preVote) return;
    if (term !== termBefore) this.#monitor.reach("a vote arrives after its election has ended");
    else if (roleBefore === "pre-candidate") {
      this.#monitor.reach("a vote arrives after its candidate has timed out");
    }
  }

  /** Checks a vote for another node. */
  #checkVote(candidateId: NodeId): void {
    const { message, from, roleBefore } = this.#step;
    const { term } = this.#core;
    const isRequest = message?.type === "request-vote" && !message.preVote;
    if (!isRequest || from !== candidateId || message.term !== term) {
      return this.#fail(`votes for node ${candidateId} in term ${term} without being asked to`);
    }
    this.#monitor.reach("a node grants its vote");
    this.#checkLogOf(message, true);
    const isLeading = roleBefore === "leader" && this.#options.checkQuorum;
    if (message.leadershipTransfer || !(isLeading || this.#isInLease)) return;
    this.#monitor.fail(
      "leader lease",
      `votes for node ${candidateId} in term ${term} while a leader's lease may depend on it`,
    );
  }

  /** Checks the election restriction for a vote or pre-vote that the candidate's log decided. */
  #checkLogOf({ lastLogTerm, lastLogIndex }: VoteRequest, isGranted: boolean): void {
    const { from, lastTermBefore, lastIndexBefore } = this.#step;
    const isUpToDate = (lastLogTerm - lastTermBefore || lastLogIndex - lastIndexBefore) >= 0;
    if (isGranted === isUpToDate) return;
    this.#fail(
      `${isGranted ? "supports" : "refuses"} candidate ${from}, ` +
        `whose log ends at index ${lastLogIndex} of term ${lastLogTerm}, ` +
        `although its own log ends at index ${lastIndexBefore} of term ${lastTermBefore}`,
    );
  }

  #checkVictory(): void {
    const [core, step, monitor] = [this.#core, this.#step, this.#monitor];
    const isOtherVote = (voter: NodeId): boolean =>
      voter !== core.id && core.votes.get(voter) === true;
    if (this.#isInLease && !isQuorum(step.configurationBefore, isOtherVote)) {
      const detail = `counts its own vote in term ${core.term} while a leader's lease may depend on it`;
      monitor.fail("leader lease", detail);
    }
    if (areVotersChanging(core)) monitor.reach("a candidate wins while the voters change");
    if (step.lastIndexBefore > core.commitIndex) {
      monitor.reach("a candidate wins with uncommitted entries");
    }
  }

  onSend(to: NodeId, message: Message): void {
    const { message: received, from } = this.#step;
    if (message.type === "request-vote") return this.#checkRequest(message);
    if (received === null || to !== from) return;
    if (message.type === "append-entries-response") {
      if (received.type === "append-entries" && received.term === message.term) this.#heardLeader();
    } else if (message.type === "request-vote-response" && received.type === "request-vote") {
      const isDecidedByLog = message.voteGranted || message.refusal?.why === "longer-log";
      if (received.preVote && isDecidedByLog) this.#checkLogOf(received, message.voteGranted);
    }
  }

  #heardLeader(): void {
    const { electionTicksMin, electionTicksMax } = this.#options;
    const { electionElapsedTicks, electionTimeoutTicks } = this.#core;
    this.#leaseUntilTick = this.#step.ticks + electionTicksMin;
    if (electionElapsedTicks > 0) {
      this.#fail("does not reset its election timer on a message from its leader");
    } else if (electionTimeoutTicks < electionTicksMin) {
      this.#fail(
        `sets an election timeout of ${electionTimeoutTicks} ticks: expected at least ${electionTicksMin}`,
      );
    }
    const isEqual = electionTimeoutTicks === this.#lastTimeoutTicks;
    this.#equalTimeoutCount = isEqual ? this.#equalTimeoutCount + 1 : 0;
    this.#lastTimeoutTicks = electionTimeoutTicks;
    if (this.#equalTimeoutCount !== EQUAL_TIMEOUTS_MAX || electionTicksMax === electionTicksMin)
      return;
    this.#fail(
      `chose an election timeout of ${electionTimeoutTicks} ticks ${EQUAL_TIMEOUTS_MAX} times in a row: ` +
        `expected random values from ${electionTicksMin} to ${electionTicksMax}`,
    );
  }

  #checkRequest(request: VoteRequest): void {
    const { term, preVote, lastLogIndex, lastLogTerm, leadershipTransfer } = request;
    const { nodeId, serverId, run } = this.#monitor;
    const { role, log } = this.#core;
    if (!preVote && !run.checker.hasDurableVote(serverId, term, nodeId)) {
      const detail = `requests votes in term ${term} before its own vote is durable`;
      this.#monitor.fail("persist before promise", detail);
    }
    if (leadershipTransfer && term !== this.#transferTerm) {
      const detail = `asks voters to ignore the leader lease in term ${term} without a TimeoutNow`;
      this.#monitor.fail("leader lease", detail);
    }
    // A vote request that waited for a disk write describes the log as it was when the election
    // began, so check it only while the node is still a candidate.
    if (!preVote && role !== "candidate") return;
    if (lastLogIndex === log.lastIndex && lastLogTerm === log.lastTerm) return;
    this.#fail(
      `claims that its log ends at index ${lastLogIndex} of term ${lastLogTerm}, ` +
        `but it ends at index ${log.lastIndex} of term ${log.lastTerm}`,
    );
  }
}
