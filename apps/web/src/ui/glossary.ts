/** Definitions of the terms that the UI uses, with their sources in the Raft paper and thesis. */

export interface GlossaryEntry {
  readonly term: string;
  /** A regular expression for the forms in which the term occurs in running text. */
  readonly pattern: string;
  readonly meaning: string;
  readonly source: string;
}

export const GLOSSARY: readonly GlossaryEntry[] = [
  {
    term: "AppendEntries",
    pattern: "AppendEntries",
    meaning:
      "The RPC with which a leader replicates log entries. Without entries, it is a heartbeat.",
    source: "Raft paper, §5.3 and Figure 2",
  },
  {
    term: "RequestVote",
    pattern: "RequestVote",
    meaning: "The RPC with which a candidate asks for a vote. A node grants at most one per term.",
    source: "Raft paper, §5.2 and Figure 2",
  },
  {
    term: "PreVote",
    pattern: "pre-?votes?",
    meaning:
      "A trial round before an election. A node increments its term only if a quorum would vote " +
      "for it, so a node that was cut off cannot disrupt the leader. A node in this round is a " +
      "pre-candidate.",
    source: "Raft thesis, §9.6",
  },
  {
    term: "InstallSnapshot",
    pattern: "InstallSnapshot",
    meaning:
      "The RPC with which a leader sends its snapshot to a follower that needs entries that the " +
      "leader has already discarded.",
    source: "Raft paper, §7",
  },
  {
    term: "Election timer",
    pattern: "election time(?:r|out)",
    meaning:
      "A follower that gets no heartbeat for a random time starts an election. The arc around a " +
      "node shows the time that is left.",
    source: "Raft paper, §5.2",
  },
  {
    term: "Quorum",
    pattern: "quorum",
    meaning:
      "A majority of the voters. Electing a leader and committing an entry each need one, and " +
      "any two quorums share a node.",
    source: "Raft paper, §5.2 to §5.4",
  },
  {
    term: "Learner",
    pattern: "learners?",
    meaning: "A non-voting member. It receives the log, but does not count toward a quorum.",
    source: "Raft paper, §6; thesis, §4.2.1",
  },
  {
    term: "Linearizable",
    pattern: "linearizab(?:le|ility)",
    meaning:
      "Each operation appears to take effect at one instant between its request and its " +
      "response, so a read never misses an acknowledged write.",
    source: "Raft paper, §8",
  },
  {
    term: "Revision",
    pattern: "revision",
    meaning:
      "The version of the store, which grows with each write that changes it. An index is a " +
      "position in the log, which also holds no-ops and configurations, so the two differ.",
    source: "etcd's data model; for the index, Raft paper, §5.3",
  },
  {
    term: "No-op",
    pattern: "no-op",
    meaning:
      "An empty entry that a new leader appends. Committing it also commits all earlier entries.",
    source: "Raft paper, §8",
  },
  {
    term: "commitIndex",
    pattern: "commitIndex|leaderCommit",
    meaning:
      "The highest index that a node knows to be committed. A leader passes it on as leaderCommit.",
    source: "Raft paper, §5.3 and Figure 2",
  },
  {
    term: "lastApplied",
    pattern: "lastApplied",
    meaning: "The index of the last entry that a node has applied to its state machine.",
    source: "Raft paper, §5.3 and Figure 2",
  },
  {
    term: "nextIndex",
    pattern: "nextIndex",
    meaning:
      "The index of the next entry that the leader will send to a follower. This leader raises it as it sends (pipelining), and lowers it after a rejection.",
    source: "Raft paper, §5.3 and Figure 2",
  },
  {
    term: "matchIndex",
    pattern: "matchIndex",
    meaning:
      "The highest index up to which the leader knows that a follower has stored the leader's log.",
    source: "Raft paper, §5.3 and Figure 2",
  },
  {
    term: "prevLogIndex",
    pattern: "prevLog(?:Index|Term)",
    meaning:
      "With prevLogTerm, it names the entry before the new ones, which the follower must have.",
    source: "Raft paper, §5.3 and Figure 2",
  },
  {
    term: "lastLogIndex",
    pattern: "lastLog(?:Index|Term)",
    meaning:
      "With lastLogTerm, it names a candidate's last entry, which a voter compares with its own.",
    source: "Raft paper, §5.4.1 and Figure 2",
  },
  {
    term: "currentTerm",
    pattern: "currentTerm",
    meaning: "The latest term that a node has seen. It is kept on disk, and never decreases.",
    source: "Raft paper, §5.1 and Figure 2",
  },
  {
    term: "votedFor",
    pattern: "votedFor",
    meaning: "The candidate that has a node's vote in its current term. It is kept on disk.",
    source: "Raft paper, §5.2 and Figure 2",
  },
];

const ANY_TERM = new RegExp(`\\b(${GLOSSARY.map(({ pattern }) => pattern).join("|")})\\b`, "i");
const PATTERNS = GLOSSARY.map(({ pattern }) => new RegExp(`^(?:${pattern})$`, "i"));

/** Splits a text into plain parts and glossary terms. */
export function splitByGlossary(text: string): readonly (readonly [string, GlossaryEntry?])[] {
  return text.split(ANY_TERM).map((part, at) => {
    const definition =
      at % 2 === 0 ? undefined : GLOSSARY[PATTERNS.findIndex((is) => is.test(part))];
    return definition === undefined ? [part] : [part, definition];
  });
}
