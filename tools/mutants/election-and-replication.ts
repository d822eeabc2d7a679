/** Mutants for leader election and log replication. */
import { VARIANTS } from "@raftarium/simulator/variants";
import type { Mutant } from "./mutant.ts";

export const ELECTION_AND_REPLICATION_MUTANTS: readonly Mutant[] = [
  VARIANTS["commit-current-term"],
  VARIANTS["persist-vote"],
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
  VARIANTS["up-to-date"],
  VARIANTS["terms-first"],
  {
    bug: "a node votes for two candidates in one term",
    packageName: "raft",
    patches: [
      {
        file: "election.ts",
        from: "core.votedFor === from ||",
        to: "core.leaderId === null ||",
      },
    ],
  },
  VARIANTS["stale-replies"],
  VARIANTS["truncate-on-conflict"],
  {
    bug: "a follower keeps its own entry when it conflicts with the leader's",
    packageName: "raft",
    patches: [
      {
        file: "follower.ts",
        from: "if ((log.term(index) ?? term) !== term) {",
        to: "if (index > log.baseIndex && log.term(index) === null) {",
      },
    ],
  },
  VARIANTS["consistency-check"],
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
        from: "Math.min(message.leaderCommit, lastNewIndex)",
        to: "Math.min(message.leaderCommit, log.lastIndex)",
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
