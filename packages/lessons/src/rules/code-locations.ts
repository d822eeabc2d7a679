/**
 * Locates the code behind each kind of decision. The web UI's build extracts it from the source, and
 * test/deterministic/walkthrough proves that the deciding node runs the marked lines.
 */

export interface CodeLocation {
  /** The file, relative to the root of the repository. */
  readonly path: string;
  /** The name of a function or a method. */
  readonly name: string;
  /**
   * The beginnings of the deciding lines. A complete `if (…)` marks only that condition, for a
   * branch that the node need not take. A final `…` ends the mark there, before code that may be
   * short-circuited.
   */
  readonly marks: readonly string[];
}

const inPackage =
  (folder: string) =>
  (file: string, name: string, ...marks: string[]): CodeLocation => ({
    path: `packages/${folder}/src/${file}.ts`,
    name,
    marks,
  });
export const core = inPackage("raft");
export const node = inPackage("node");
export const services = inPackage("services");

const onVoteRequest = (...marks: string[]) => core("election", "handleRequestVote", ...marks);
const onPreVote = (...marks: string[]) => core("election", "handlePreVote", ...marks);
const onAppend = (...marks: string[]) => core("follower", "handleAppendEntries", ...marks);
const onLaterTerm = (...marks: string[]) => core("raft", "enterLaterTerm", ...marks);
const onVote = (mark: string) => core("election", "recordVote", "const result = tally(", mark);
const countCopies = (mark: string) => [
  core("replication", "maybeCommit", "const index =", mark),
  core("core", "replicatedIndex", "return this.quorum("),
  core("quorum", "majorityValue", "return values["),
];

const IF_STALE_LOG = "if (!core.isUpToDate(message))";
const IF_MISMATCH = "if (!core.logMatches(prevLogIndex, prevLogTerm)…";
const IF_IN_LEASE = "if (!message.leadershipTransfer &&";

const TIMEOUT = core(
  "election",
  "tick",
  'if (core.role === "leader" || core.electionElapsedTicks < core.electionTimeoutTicks)',
  "campaign(core,",
);
const PRE_CAMPAIGN = core("election", "becomePreCandidate", "startCampaign(");
const CAMPAIGN = core("election", "becomeCandidate", "enterTerm(", "core.votedFor =");
const UP_TO_DATE = core("core", "isUpToDate", "return lastLogTerm >");
const LEASE = core("election", "inLeaderLease", "return core.role");
const LOG_MATCHES = core("core", "logMatches", "return this.log.term(");
const FOLLOW_COMMIT = core("follower", "followCommit", "const commitIndex =", "if (commitIndex >");
const APPLY = core(
  "raft",
  "settle",
  "if (core.applyingIndex <",
  "const entries =",
  "core.effects.push(",
);
const RETRY = services("request-path/dispatcher", "retry", "this.#ports.later(");

/** The first function of each decision is one that no variant of Raft replaces. */
export const DECISION_CODE = {
  "time-out": [TIMEOUT, CAMPAIGN],
  "time-out-with-pre-vote": [TIMEOUT, PRE_CAMPAIGN],
  "start-pre-vote": [PRE_CAMPAIGN],
  "start-term": [CAMPAIGN],
  "win-pre-vote": [onVote('if (core.role === "pre-candidate") become'), CAMPAIGN],
  "grant-pre-vote": [onPreVote(IF_STALE_LOG, "grantVote("), UP_TO_DATE],
  withdraw: [
    core(
      "election",
      "losesTieBreak",
      "if (core.withdrawnTerm === request.term)",
      "return isRivalAhead",
    ),
    core("election", "withdraw", "core.withdrawnTerm =", "core.role ="),
  ],
  "grant-vote": [
    onVoteRequest(
      "const mayVote =",
      "if (!mayVote)",
      IF_STALE_LOG,
      "core.votedFor = from",
      "core.resetElectionTimer(",
      "grantVote(",
    ),
    UP_TO_DATE,
  ],
  "refuse-stale-log": [onVoteRequest(`${IF_STALE_LOG} return`), UP_TO_DATE],
  "refuse-taken-vote": [onVoteRequest("const mayVote =", "if (!mayVote) return")],
  "refuse-pre-vote-for-stale-log": [onPreVote(`${IF_STALE_LOG} return`), UP_TO_DATE],
  "refuse-pre-vote-after-vote": [onPreVote("if (!mayVote) return")],
  "refuse-for-leader": [
    core("election", "receiveRequestVote", "const hearsLeader =", "if (hearsLeader &&"),
  ],
  "refuse-in-lease": [onLaterTerm(IF_IN_LEASE, "if (message.preVote) election."), LEASE],
  "ignore-in-lease": [onLaterTerm(IF_IN_LEASE, "return false"), LEASE],
  win: [onVote("else becomeLeader("), core("quorum", "tally", "if (granted(false) ===")],
  "give-up": [onVote("becomeFollower("), core("quorum", "tally", "return granted(true) ===")],
  "follow-leader": [
    core("raft", "acceptLeader", "election.becomeFollower(", "core.resetElectionTimer("),
  ],
  "follow-later-leader": [onLaterTerm("if (leads) election.")],
  "adopt-term": [onLaterTerm("else election.becomeFollower(")],
  "reject-stale-term": [core("raft", "receive", "if (message.term < core.term) return")],
  "check-quorum": [
    core(
      "election",
      "checkQuorum",
      "core.quorumHeardTick =",
      "if (silentTicks < electionTicksMax)",
      "becomeFollower(",
    ),
  ],

  // Some writes reach `#forward` only after the core has refused them, so the call is not marked.
  forward: [
    services(
      "request-path/dispatcher",
      "forwardToLeader",
      "const isLeaderRemote =",
      "if (isLeaderRemote…",
    ),
    services("request-path/dispatcher", "#forward", "else this.#ports.forward("),
  ],
  "hold-write": [RETRY],
  append: [core("replication", "appendOwn", "const entry:", "core.log.append(")],
  "append-no-op": [core("election", "becomeLeader", "const entry =", "core.termStartIndex =")],
  store: [onAppend(IF_MISMATCH, "storeEntries("), LOG_MATCHES],
  "reject-entries": [
    onAppend(IF_MISMATCH, "const found =", "return rejectAppendEntries("),
    LOG_MATCHES,
  ],
  truncate: [core("follower", "appendNew", "if (index <=", "if (index >")],
  backtrack: [
    core(
      "replication",
      "handleRejection",
      "const hintIndex =",
      "const commonIndex =",
      "progress.becomeProbe(",
    ),
  ],
  "await-majority": countCopies("if (index > core.commitIndex…"),
  commit: countCopies("if (index >"),
  "follow-commit": [FOLLOW_COMMIT],
  apply: [APPLY],
  "follow-commit-and-apply": [FOLLOW_COMMIT, APPLY],
  "apply-and-respond": [
    APPLY,
    node("pending-proposals", "#complete", 'pending.done({ kind: "applied"'),
  ],
  "send-snapshot": [
    core("replication", "sendEntries", "if (space.needsSnapshot("),
    core("space", "needsSnapshot", "if (peer.nextIndex <= log.baseIndex)"),
  ],
  "install-snapshot": [
    core(
      "snapshots",
      "handleInstallSnapshot",
      "if (index <= core.commitIndex || core.log.term(index) === term)",
      "core.log.resetTo(",
    ),
    core("snapshots", "restore", "core.effects.push("),
  ],

  "hold-read": [core("reads", "requestRead", "if (core.leaderId === null) reject"), RETRY],
  "ask-read-index": [core("reads", "sendReadIndex", "core.send(")],
  "await-no-op": [
    core("reads", "startRound", "if (!mayServe(core)) return"),
    core("reads", "mayServe", "return core.commitIndex"),
  ],
  "start-read-round": [
    core("reads", "startRound", "nextRound(", "reads.roundIndex =", "broadcastHeartbeat("),
  ],
  "answer-read-round": [
    core("raft", "receive", "if (message.term < core.term)"),
    core("follower", "successResponse", "readRound:"),
  ],
  "confirm-by-round": [
    core(
      "reads",
      "confirmRound",
      "if (core.confirmedRound() < reads.inflightRound)",
      "confirm(core,",
    ),
    core("core", "confirmedRound", "return this.quorum("),
  ],
  "confirm-by-request": [
    core("reads", "handleReadIndex", "const formsQuorum =", "if (formsQuorum &&"),
  ],
  "receive-read-index": [
    core("reads", "handleReadIndexResponse", "else reads.confirmed.push("),
    core("reads", "releaseReady", "if (index <= core.appliedIndex)"),
  ],
  "serve-read": [core("reads", "releaseReady", "if (index <=")],
  "serve-serializable-read": [
    services("request-path/reads", "read", "if (!read.serializable)", "this.#writes.acknowledged."),
  ],

  "change-members": [
    core("membership", "proposeChange", "if (!canChange)", "const { index, term } ="),
    core("replication", "appendOwn", "if (kind ==="),
  ],
  promote: [
    core(
      "membership",
      "configurationAfterChange",
      "if (!learners.includes(nodeId) || !hasCaughtUp(core, nodeId))",
      "return simpleConfiguration([...voters,",
    ),
    core("membership", "hasCaughtUp", "const isClose = progress.isWithin(", "return isClose &&"),
  ],
  "leave-joint-consensus": [
    core(
      "membership",
      "settle",
      "if (core.configurationIndex > core.commitIndex)",
      "appendConfiguration(core, {",
    ),
  ],
} satisfies Record<string, readonly CodeLocation[]>;

export type CodeName = keyof typeof DECISION_CODE;
