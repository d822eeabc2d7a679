/** The explanation of an invariant violation, and the catalog of usual causes. */
import type { Finding } from "../run.ts";

export type ViolationExplanation = Pick<
  Finding,
  "sentence" | "steps" | "section" | "cause" | "lessonId"
>;

/** The rule that was probably broken: its section in the paper, a question and a lesson. */
export type LikelyCause = Pick<Finding, "section" | "cause" | "lessonId">;

export const LIKELY_CAUSES = {
  upToDate: {
    section: "5.4.1",
    cause:
      "Does RequestVote compare the candidate's log with the voter's own? The log with the later last term is more up to date; if the terms are equal, the longer log is.",
    lessonId: "log-repair",
  },
  earlierTerm: {
    section: "5.4.2",
    cause:
      "Does the leader commit an entry of an earlier term because a majority has it? It may count replicas only for entries of its current term; earlier entries are committed along with those.",
    lessonId: "figure-8",
  },
  majority: {
    section: "5.3",
    cause:
      "How does the leader count replicas? More than half of all nodes must have the entry, counting the leader itself once. After a success, matchIndex is prevLogIndex + len(entries) of that request, not the end of the leader's log.",
    lessonId: "how-many",
  },
  staleAppendTruncates: {
    section: "5.3",
    cause:
      "Does AppendEntries truncate the log although its entries are already present? Delete an entry and its successors only if it conflicts: a delayed message may end before the log does.",
    lessonId: "log-repair",
  },
  previousTerm: {
    section: "5.3",
    cause:
      "Does AppendEntries compare the term at prevLogIndex with prevLogTerm, and reject the request if they differ?",
    lessonId: "log-matching",
  },
  beyondAppend: {
    section: "5.3",
    cause:
      "How far does a follower advance commitIndex? It should be the minimum of leaderCommit and the last index that this AppendEntries has shown to match the leader's log.",
    lessonId: "a-write",
  },
  votedFor: {
    section: "5.2",
    cause:
      "Does RequestVote check votedFor, and is votedFor cleared only when the term increases? A node has one vote in each term.",
    lessonId: "split-vote",
  },
  voteCount: {
    section: "5.2",
    cause:
      "Are votes counted correctly? A candidate needs more than half of all nodes, and responses to requests of an earlier term do not count.",
    lessonId: "split-vote",
  },
  stableStorage: {
    section: null,
    cause:
      "Are currentTerm, votedFor and log[] on stable storage before any message that depends on them is sent, and are all three restored at startup (Figure 2, persistent state)?",
    lessonId: "a-crashed-leader",
  },
  ownLog: {
    section: "5.3",
    cause:
      "Which code modifies a leader's log? A leader only appends client commands, and no other node can send AppendEntries in its term.",
    lessonId: "two-leaders",
  },
  termOnlyRises: {
    section: "5.1",
    cause: "Is currentTerm set to a message's term without comparing them? It must never decrease.",
    lessonId: "two-leaders",
  },
  commitOnlyRises: {
    section: "5.3",
    cause: "Is commitIndex set to leaderCommit even if that is lower? It must never decrease.",
    lessonId: "a-write",
  },
  staleRequest: {
    section: "5.1",
    cause: "Does the handler reject a request first if its term is lower than currentTerm?",
    lessonId: "two-leaders",
  },
  deposedSender: {
    section: "5.2",
    cause:
      "Does the code that builds the request check, while it holds the lock, that the node is still the leader? A node may step down between two peers or two retries, and then reads its new term.",
    lessonId: "two-leaders",
  },
  lastLogEntry: {
    section: "5.4.1",
    cause:
      "Are lastLogIndex and lastLogTerm those of the last entry in the log, or of the snapshot if no entry follows it? They are not commitIndex or currentTerm.",
    lessonId: "log-repair",
  },
  outdatedSnapshot: {
    section: "7",
    cause:
      "Does InstallSnapshot ignore a snapshot that ends before commitIndex? A delayed snapshot must not move the commit index back.",
    lessonId: null,
  },
  logNotPersisted: {
    section: null,
    cause:
      "Is the log written to stable storage after every change, also when the leader appends a client's command, and is it restored at startup?",
    lessonId: "a-crashed-leader",
  },
  snapshotIndex: {
    section: "7",
    cause:
      "Is there an off-by-one error at the snapshot's last included index? The log continues at lastIncludedIndex + 1. Check the conversion between log indexes and positions in the array, and the value that you print as the first index.",
    lessonId: null,
  },
  snapshotTerm: {
    section: "7",
    cause:
      "Is lastIncludedTerm read from the entry at the last included index, before the log is trimmed and the offset changes?",
    lessonId: null,
  },
  snapshotDiscardsLog: {
    section: "7",
    cause:
      "Does InstallSnapshot keep the entries after the last included index if the log has that entry, and ignore a snapshot that is older than commitIndex (Figure 13)?",
    lessonId: null,
  },
  snapshotProgress: {
    section: "7",
    cause:
      "After InstallSnapshot, does the leader set nextIndex to lastIncludedIndex + 1, and does the follower accept lastIncludedIndex and lastIncludedTerm as prevLogIndex and prevLogTerm?",
    lessonId: null,
  },
  unknown: { section: null, cause: "", lessonId: null },
} as const satisfies Record<string, LikelyCause>;
