/** The rules of Figure 2 that are checked. */

/** A short statement of each rule, keyed by the name of its violation. */
export const RULE_STATEMENTS = {
  "vote for a less up-to-date log":
    "Figure 2, RequestVote: a node grants its vote only if the candidate's log is at least as up to date as its own.",
  "election without a majority":
    "Figure 2, Candidates: a candidate becomes leader only with the votes of a majority.",
  "RequestVote misstates the log":
    "Figure 2, RequestVote: lastLogIndex and lastLogTerm describe the candidate's last log entry.",
  "request from a non-leader":
    "Figure 2, AppendEntries: only the leader of a term sends AppendEntries or InstallSnapshot in that term.",
  "stale request accepted":
    "Figure 2, AppendEntries and RequestVote: a node rejects a request whose term is lower than currentTerm.",
  "append despite a mismatch":
    "Figure 2, AppendEntries: a node replies false if its log has no entry at prevLogIndex whose term matches prevLogTerm.",
  "truncation without a conflict":
    "Figure 2, AppendEntries: a follower deletes an entry only if it conflicts with a new one (same index, different term).",
  "commit without a majority":
    "Figure 2, Leaders: a leader commits an entry only when a majority has stored it.",
  "commit of an earlier term":
    "Figure 2, Leaders: a leader counts replicas only for an entry of its current term.",
  "commit of an unverified entry":
    "Figure 2, AppendEntries: a follower sets commitIndex to the minimum of leaderCommit and the index of the last new entry.",
  "restart without committed entries":
    "Figure 2, Persistent state: the log is on stable storage, so committed entries survive a restart.",
  "wrong snapshot index":
    "Figure 13: a snapshot replaces exactly the entries up to and including its last included index.",
} as const;

export type RuleName = keyof typeof RULE_STATEMENTS;
