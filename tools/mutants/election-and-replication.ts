/** Mutants for leader election and log replication. */
import type { Mutant } from "./mutant.ts";

/** Lets a follower overwrite a committed entry. Otherwise it would halt and hide the damage. */
const OVERWRITE_COMMITTED = {
  file: "core.ts",
  from: "entries[0]!.index <= this.commitIndex",
  to: "entries.at(-1)!.index < this.commitIndex",
};

const REJECT_STALE_LOG =
  'if (!core.isUpToDate(message)) return rejectVote(core, from, message, "longer-log");';

export const ELECTION_AND_REPLICATION_MUTANTS: readonly Mutant[] = [
  {
    bug: "a leader commits entries of earlier terms by counting replicas (section 5.4.2)",
    packageName: "raft",
    patches: [
      { file: "replication.ts", from: " && core.mayCommitByCounting(index)", to: "" },
      OVERWRITE_COMMITTED,
    ],
  },
  {
    bug: "a vote is not on disk before it is granted",
    packageName: "raft",
    patches: [
      {
        file: "persistence.ts",
        from: "hardState: includesHardState ? core.submittedHardState : null,",
        to: "hardState: includesHardState ? { ...core.submittedHardState, votedFor: null } : null,",
      },
    ],
  },
  {
    bug: "a new term is not written to disk",
    packageName: "raft",
    patches: [
      {
        file: "core.ts",
        from: "this.term !== term || ",
        to: "",
      },
    ],
  },
  {
    bug: "votes and acknowledgements are sent before their state is durable",
    packageName: "raft",
    patches: [
      {
        file: "persistence.ts",
        from: "withheld[count]!.ticket <= persistedTicket",
        to: "withheld[count]!.ticket <= core.lastTicket",
      },
    ],
  },
  {
    bug: "votes are given without looking at the candidate's log",
    packageName: "raft",
    patches: [
      { file: "election.ts", from: `${REJECT_STALE_LOG}\n  grantVote(`, to: "grantVote(" },
      { file: "election.ts", from: REJECT_STALE_LOG, to: "" },
      OVERWRITE_COMMITTED,
    ],
  },
  {
    bug: "logs are compared by length only, not by last term",
    packageName: "raft",
    patches: [
      { file: "core.ts", from: "lastLogTerm > lastTerm ||", to: "lastLogIndex > lastIndex ||" },
      OVERWRITE_COMMITTED,
    ],
  },
  {
    bug: "a voter refuses a shorter log that ends in a later term",
    packageName: "raft",
    patches: [
      {
        file: "core.ts",
        from: "lastLogTerm > lastTerm || (lastLogTerm ===",
        to: "(lastLogTerm >=",
      },
    ],
  },
  {
    bug: "a node votes for two candidates in one term",
    packageName: "raft",
    patches: [
      {
        file: "core.ts",
        from: "return this.votedFor === candidateId;",
        to: "return this.leaderId === null;",
      },
    ],
  },
  {
    bug: "votes of an earlier election are counted",
    packageName: "raft",
    patches: [
      {
        file: "core.ts",
        from: "term === this.term + 1 : term === this.term;",
        to: "term <= this.term + 1 : term <= this.term;",
      },
    ],
  },
  {
    bug: "a follower truncates on every append, even without a conflict",
    packageName: "raft",
    patches: [
      {
        file: "follower.ts",
        from: "&& core.logConflicts(index, term)",
        to: "&& index > core.commitIndex",
      },
    ],
  },
  {
    bug: "a follower keeps its own entry when it conflicts with the leader's",
    packageName: "raft",
    patches: [
      {
        file: "follower.ts",
        from: "&& core.logConflicts(index, term)",
        to: "&& log.term(index) === null",
      },
    ],
  },
  {
    bug: "prevLogIndex is checked, prevLogTerm is not",
    packageName: "raft",
    patches: [
      {
        file: "core.ts",
        from: "log.term(prevLogIndex) === prevLogTerm;",
        to: "log.term(prevLogIndex) !== null;",
      },
    ],
  },
  {
    bug: "a follower commits beyond the last entry that the leader has sent it",
    packageName: "raft",
    patches: [
      {
        file: "replication.ts",
        from: "Math.min(core.commitIndex, prevLogIndex + entries.length)",
        to: "core.commitIndex",
      },
      {
        file: "follower.ts",
        from: "Math.min(leaderCommit, lastNewIndex)",
        to: "Math.min(leaderCommit, core.log.lastIndex)",
      },
    ],
  },
  {
    bug: "a follower acknowledges its whole log instead of the appended entries",
    packageName: "raft",
    patches: [
      {
        file: "follower.ts",
        from: "successResponse(core, message, lastNewIndex)",
        to: "successResponse(core, message, log.lastIndex)",
      },
    ],
  },
  {
    bug: "a pre-candidate withdraws in every round of a term",
    packageName: "raft",
    overrides: {
      nodeCount: 5,
      clientCount: 1,
      preVote: true,
      preVoteTieBreak: true,
      faults: [{ kind: "partition", intervalUs: 2_000_000, durationUs: 10_000_000 }],
    },
    patches: [
      {
        file: "election.ts",
        from: "  if (core.withdrawnTerm === request.term) return false;\n",
        to: "",
      },
    ],
  },
  {
    bug: "nextIndex backs up one entry too few",
    packageName: "raft",
    patches: [
      {
        file: "replication.ts",
        from: "progress.becomeProbe(commonIndex + 1);",
        to: "progress.becomeProbe(commonIndex + 2);",
      },
    ],
  },
  {
    bug: "a leader ignores a later term in a response",
    packageName: "raft",
    patches: [
      {
        file: "raft.ts",
        from: '  if (core.transfer?.targetId === from) transfer.end(core, "done");',
        to: '  if (core.role === "leader" && message.type.endsWith("-response")) return false;',
      },
    ],
  },
];
