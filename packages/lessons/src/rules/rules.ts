/** The rules of Figure 2 of the Raft paper in our own words, followed by the rules that extend it. */

export interface RaftRule {
  /** The heading under which the rules panel lists the rule. */
  readonly group: string;
  readonly title: string;
  readonly text: string;
  /** Where the paper or Ongaro's thesis explains the rule. */
  readonly source: string;
}

const ALL = "All nodes";
const CANDIDATES = "Candidates";
const VOTERS = "On RequestVote";
const FOLLOWERS = "On AppendEntries";
const LEADERS = "Leaders";
const BEYOND = "Beyond Figure 2";

function rule(group: string, title: string, text: string, source: string): RaftRule {
  return { group, title, text, source };
}

export const RAFT_RULES = {
  "higher-term": rule(
    ALL,
    "Adopt a higher term",
    "A node that sees a higher term in any message adopts that term and becomes a follower.",
    "section 5.1",
  ),
  "stale-requests": rule(
    ALL,
    "Reject stale requests",
    "A node rejects a request whose term is lower than its own.",
    "section 5.1",
  ),
  "stale-replies": rule(
    ALL,
    "Ignore stale replies",
    "A reply counts only in the term in which it was sent.",
    "section 5.1",
  ),
  "persist-vote": rule(
    ALL,
    "Persist the vote",
    "A node writes votedFor to disk before it replies, as it does with its term and its log.",
    "section 5.2",
  ),
  apply: rule(
    ALL,
    "Apply committed entries",
    "A node applies each entry up to its commitIndex to its state machine, in log order.",
    "section 5.3",
  ),
  "start-election": rule(
    CANDIDATES,
    "Start an election",
    "When its election timer expires, a node increments its term, votes for itself and requests the other votes. Timeouts are random, so that one node is usually first.",
    "section 5.2",
  ),
  "win-election": rule(
    CANDIDATES,
    "Win with a majority",
    "A candidate becomes the leader once a majority has voted for it, and never with fewer votes.",
    "section 5.2",
  ),
  "yield-to-leader": rule(
    CANDIDATES,
    "Yield to the leader",
    "A node that receives AppendEntries in its own term follows the sender.",
    "section 5.2",
  ),
  "one-vote": rule(
    VOTERS,
    "One vote per term",
    "A node votes for at most one candidate in each term.",
    "section 5.2",
  ),
  "up-to-date": rule(
    VOTERS,
    "The up-to-date check",
    "A node votes only for a candidate whose log is at least as up-to-date as its own: it ends in a later term, or in the same term and is not shorter.",
    "section 5.4.1",
  ),
  "terms-first": rule(
    VOTERS,
    "Terms before lengths",
    "The log with the later last term is more up-to-date. Length decides only between equal last terms.",
    "section 5.4.1",
  ),
  "consistency-check": rule(
    FOLLOWERS,
    "The consistency check",
    "A follower accepts a request only if its entry at prevLogIndex has the term prevLogTerm.",
    "section 5.3",
  ),
  "truncate-on-conflict": rule(
    FOLLOWERS,
    "Truncate only on a conflict",
    "A follower deletes an entry, and all after it, only if a new entry has the same index and another term.",
    "section 5.3",
  ),
  "append-new": rule(
    FOLLOWERS,
    "Append new entries",
    "A follower appends the entries that it does not have yet.",
    "section 5.3",
  ),
  "follow-commit": rule(
    FOLLOWERS,
    "Follow the leader's commitIndex",
    "A follower raises its commitIndex to leaderCommit, but not past the last entry of the request.",
    "section 5.3",
  ),
  heartbeat: rule(
    LEADERS,
    "Send heartbeats",
    "An idle leader sends empty AppendEntries requests, so that no election timer expires.",
    "section 5.2",
  ),
  "leader-append": rule(
    LEADERS,
    "Append commands",
    "A leader appends each command to its log, as an entry of its current term.",
    "section 5.3",
  ),
  replicate: rule(
    LEADERS,
    "Replicate from nextIndex",
    "A leader sends each follower its entries from nextIndex on, and raises matchIndex after a success.",
    "section 5.3",
  ),
  backtrack: rule(
    LEADERS,
    "Go back after a rejection",
    "When AppendEntries fails a follower's consistency check, the leader lowers that follower's nextIndex and tries again.",
    "section 5.3",
  ),
  "commit-majority": rule(
    LEADERS,
    "Commit on a majority",
    "A leader commits an entry only once a majority has stored it, and counts copies only for entries of its own term.",
    "section 5.3 and section 5.4.2",
  ),
  "commit-current-term": rule(
    LEADERS,
    "Commit only the current term",
    "A leader counts replicas only for entries of its own term. Earlier entries are committed along with them.",
    "section 5.4.2",
  ),
  respond: rule(
    LEADERS,
    "Respond after applying",
    "A leader responds to a write once its entry is committed and applied. A node that forwarded the write passes the response on.",
    "section 5.3",
  ),
  "joint-consensus": rule(
    BEYOND,
    "Joint consensus",
    "While the voters are being replaced, every decision needs a majority of the old voters and a majority of the new ones.",
    "section 6",
  ),
  "configuration-entry": rule(
    BEYOND,
    "Change members through the log",
    "A membership change is a log entry, which a node obeys as soon as it has it. One voter may be added or removed directly, because every old majority then overlaps every new one. The previous change must be committed first.",
    "thesis section 4.1",
  ),
  learner: rule(
    BEYOND,
    "Catch up before voting",
    "A new node joins as a learner, which receives the log but counts toward no majority. It becomes a voter once it has caught up.",
    "thesis section 4.2.1",
  ),
  snapshot: rule(
    BEYOND,
    "Send a snapshot",
    "A leader sends its snapshot to a follower that needs entries which it has compacted.",
    "section 7",
  ),
  "install-snapshot": rule(
    BEYOND,
    "Install a snapshot",
    "A follower that lacks a snapshot's last entry discards its log, and resets its state machine from the snapshot.",
    "section 7, Figure 13",
  ),
  forward: rule(
    BEYOND,
    "Forward to the leader",
    "Writes and linearizable reads need the leader. Another node forwards a write to it, and holds a request while it knows no leader or cannot reach it.",
    "thesis section 6.2",
  ),
  "read-index": rule(
    BEYOND,
    "Read at the leader's commitIndex",
    "The leader's commitIndex becomes a read's index. A node serves the read once it has applied its own log up to that index.",
    "thesis section 6.4",
  ),
  "no-op": rule(
    BEYOND,
    "Commit a no-op first",
    "A new leader may not know which of its entries are committed. It commits a no-op of its own term before it serves a linearizable read.",
    "section 8",
  ),
  "confirm-reads": rule(
    BEYOND,
    "Confirm leadership before a read",
    "A linearizable read is served only after a majority has confirmed that the leader still leads.",
    "section 8",
  ),
  "serializable-read": rule(
    BEYOND,
    "Serve a serializable read locally",
    "A client may ask for a serializable read, which a node serves from its own state without asking another node. The result may be stale.",
    "etcd's API, in contrast to section 8",
  ),
  deduplicate: rule(
    BEYOND,
    "Deduplicate retries",
    "A state machine recognizes a retried command by its session and sequence number, and does not execute it again.",
    "section 8",
  ),
  "pre-vote": rule(
    BEYOND,
    "PreVote",
    "Before it increments its term, a node asks whether it could win. A node that has recently heard from a leader says no.",
    "thesis section 9.6",
  ),
  "check-quorum": rule(
    BEYOND,
    "CheckQuorum",
    "A leader steps down if it has not heard from a majority for an election timeout.",
    "thesis section 6.2",
  ),
  "live-leader": rule(
    BEYOND,
    "Keep a live leader",
    "With CheckQuorum, a node that has recently heard from its leader ignores vote requests.",
    "thesis section 4.2.3",
  ),
  transfer: rule(
    BEYOND,
    "Transfer leadership",
    "A leader hands over by telling an up-to-date follower to start an election at once.",
    "thesis section 3.10",
  ),
} as const;

export type RuleName = keyof typeof RAFT_RULES;
