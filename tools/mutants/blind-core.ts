/**
 * Thirty bugs of the core, which a model wrote without seeing a test, a check or the specification.
 * Each comment says what harm the bug does. Some checks and faults were added because of these bugs,
 * so a new estimate of the detection rate needs a new set.
 */
import { WITHOUT_SCENARIO, type Mutant } from "./mutant.ts";

export const BLIND_CORE_MUTANTS: readonly Mutant[] = [
  // --- membership and identity ---

  // A lagging copy inherits its predecessor's matchIndex, so its rejections count as stale and it
  // does not catch up.
  {
    bug: "the leader resets a moved member's progress only if the move needs a joint configuration",
    packageName: "raft",
    patches: [
      {
        file: "membership.ts",
        from: "change.isSameNode !== true) forgetMember",
        to: "isJoint(next)) forgetMember",
      },
    ],
  },
  // The leader and the new process form a quorum that is disjoint from that of the old process and
  // the third voter.
  {
    bug: "the joint configuration of a move keeps the moved member among the outgoing voters",
    packageName: "raft",
    patches: [
      {
        file: "membership.ts",
        from: "votersOutgoing: without(voters, nodeId)",
        to: "votersOutgoing: voters",
      },
    ],
  },
  // The old and new voters can form disjoint majorities and commit different entries at one index.
  {
    bug: "a replacement that adds at most one voter and removes at most one is treated as a single-server change",
    packageName: "raft",
    patches: [
      {
        file: "membership.ts",
        from: "if (!isSameSet(next.voters, voters)) return core.transitionTo(next);",
        to: `const added = next.voters.filter((nodeId) => !voters.includes(nodeId));
      const removed = voters.filter((nodeId) => !next.voters.includes(nodeId));
      if (added.length > 1 || removed.length > 1) return { ...next, votersOutgoing: voters };
      if (added.length + removed.length > 0) return next;`,
      },
    ],
  },
  // If that entry is truncated, the node skips committed configurations and counts quorums of
  // obsolete voters.
  {
    bug: "a restarting node recovers only the last configuration entry of its log",
    packageName: "raft",
    patches: [
      {
        file: "configurations.ts",
        from: "...configurationsIn(entries)]",
        to: "...configurationsIn(entries).slice(-1)]",
      },
    ],
  },
  // An uncommitted configuration outlives the discarded log, so the node counts quorums of the
  // wrong voters.
  {
    bug: "an installed snapshot replaces the configuration only if its configuration index is higher",
    packageName: "raft",
    patches: [
      {
        file: "configurations.ts",
        from: "core.configurations = [snapshot];",
        to: `if (snapshot.configurationIndex <= core.configurationIndex) return;
  core.configurations = [snapshot];`,
      },
    ],
  },
  // If one of two voters holds the only copy of its own removal and loses leadership, no node can
  // ever win an election.
  {
    bug: "a voter stops campaigning as soon as its removal is appended, rather than committed",
    packageName: "raft",
    patches: [
      {
        file: "configurations.ts",
        from: `const { configuration } = configurationAt(core, core.commitIndex);
  return isVoter(core.configuration, core.id) || isVoter(configuration, core.id);`,
        to: "return isVoter(core.configuration, core.id);",
      },
    ],
  },
  // A leader that saw the commit as a follower stays in joint consensus and rejects every later
  // membership change.
  {
    bug: "a leader leaves joint consensus only in the step in which it learns that the joint configuration is committed",
    packageName: "raft",
    patches: [
      {
        file: "membership.ts",
        from: "if (isJoint(core.configuration)) {",
        to: `if (isJoint(core.configuration)) {
    if (!isNewlyCommitted) return;`,
      },
    ],
  },
  // A voter that first responds after its addition is committed stays unregistered, so it can vote
  // again after a wipe.
  {
    bug: "the leader caches a configuration as fully registered while a voter's directory id is still unknown",
    packageName: "raft",
    patches: [
      {
        file: "identity.ts",
        from: "if (missing.length === 0) core",
        to: "if (!missing.some(isKnown)) core",
      },
    ],
  },
  // Nodes that commit the change and nodes that have not yet done so ignore each other as members
  // of different clusters.
  {
    bug: "every new configuration takes the current leader's directory id as its cluster id",
    packageName: "raft",
    patches: [
      {
        file: "identity.ts",
        from: "before?.clusterId ?? ownDirectory(core)",
        to: "ownDirectory(core)",
      },
    ],
  },
  // A new voter with the newest log cannot get the vote of a node that missed its addition, which
  // can block all elections.
  {
    bug: "a vote request from outside the committed configuration is ignored even if the candidate's log is up to date",
    packageName: "raft",
    patches: [
      {
        file: "election.ts",
        from: "!isMember(configuration, from) && !core.isUpToDate(message)",
        to: "!isMember(configuration, from)",
      },
    ],
  },

  // --- elections, PreVote, CheckQuorum and leadership transfer ---

  // Votes from an earlier term count toward a later election, and old rejections hide later grants.
  {
    bug: "a campaign clears the recorded votes only if the node's role changes",
    packageName: "raft",
    patches: [
      {
        file: "election.ts",
        from: `core.role = role;
  core.leaderId = null;
  core.votes.clear();`,
        to: `if (core.role !== role) core.votes.clear();
  core.role = role;
  core.leaderId = null;`,
      },
    ],
  },
  // A node whose log ends at its snapshot votes for a candidate that lacks committed entries.
  {
    bug: "the last term of a log without entries is 0 rather than the term of its snapshot",
    packageName: "raft",
    patches: [{ file: "log.ts", from: "?.term ?? this.baseTerm", to: "?.term ?? 0" }],
  },
  // If one required voter has the newer log and another has the higher term, they reject each
  // other's pre-votes forever.
  {
    bug: "a node does not adopt the higher term of a rejected pre-vote",
    packageName: "raft",
    overrides: { preVoteTieBreak: false },
    patches: [
      {
        file: "raft.ts",
        from: "message.preVote && message.voteGranted) return true;",
        to: "message.preVote) return true;",
      },
    ],
  },
  // A node that raised its term during a partition never rejoins, because a paused probe leaves it
  // only heartbeats.
  {
    bug: "a node rejects an AppendEntries request of an earlier term only if it has entries, and drops it otherwise",
    packageName: "raft",
    overrides: WITHOUT_SCENARIO,
    patches: [
      {
        file: "raft.ts",
        from: `"append-entries") rejectAppendEntries(`,
        to: `"append-entries" && message.entries.length > 0)
    rejectAppendEntries(`,
      },
    ],
  },
  // A leader that reaches only a minority never steps down, and its followers withhold the votes
  // that a new leader needs.
  {
    bug: "a response from any single peer refreshes the tick at which the leader last heard from a quorum",
    packageName: "raft",
    patches: [
      {
        file: "replication.ts",
        from: "progress.lastHeardTick = core.now;",
        to: "progress.lastHeardTick = core.quorumHeardTick = core.now;",
      },
    ],
  },
  // A transfer to a caught-up target that has crashed never times out, so the leader rejects all
  // proposals.
  {
    bug: "every retransmission of TimeoutNow restarts the timeout of the leadership transfer",
    packageName: "raft",
    patches: [
      {
        file: "transfer.ts",
        from: "transfer.sent = true;",
        to: "core.transfer = { targetId, sinceTick: core.now, sent: true };",
      },
    ],
  },
  // A delayed TimeoutNow elects the target during the lease, and the old leader serves stale reads.
  {
    bug: "the end of a leadership transfer enables lease reads again within the same term",
    packageName: "raft",
    overrides: WITHOUT_SCENARIO,
    patches: [
      {
        file: "transfer.ts",
        from: "core.transfer = null;",
        to: `core.transfer = null;
  core.reads.leaseVoid = false;`,
      },
    ],
  },

  // --- persistence ordering, replication and commit ---

  // A node that entered the term before it voted forgets the vote in a crash, and can vote for a
  // second candidate.
  {
    bug: "the hard state counts as changed only if the term has changed",
    packageName: "raft",
    patches: [
      {
        file: "core.ts",
        from: "const { term, votedFor } = this.submittedHardState;",
        to: "const { term } = this.submittedHardState;",
      },
      { file: "core.ts", from: " || this.votedFor !== votedFor;", to: ";" },
    ],
  },
  // A retransmitted append is acknowledged while the first write is pending, so a power loss can
  // drop a committed entry.
  {
    bug: "a follower acknowledges an append immediately if it leaves nothing new to write",
    packageName: "raft",
    patches: [
      {
        file: "follower.ts",
        from: `} else {
    core.sendWhenDurable(`,
        to: `} else if (!core.unwritten && hardStateDurable(core)) {
    core.send(from, successResponse(core, message, lastNewIndex));
  } else {
    core.sendWhenDurable(`,
      },
    ],
  },
  // A heartbeat response acknowledges the replacement entry while the disk still holds the
  // conflicting one.
  {
    bug: "a truncation lowers durableIndex to the first removed index instead of the index before it",
    packageName: "raft",
    patches: [
      {
        file: "log.ts",
        from: "Math.min(this.durableIndex, index - 1)",
        to: "Math.min(this.durableIndex, index)",
      },
    ],
  },
  // The leader counts a follower's conflicting suffix as a copy of its own entries, and commits
  // them without a quorum.
  {
    bug: "a heartbeat response reports the whole durable log, including entries after prevLogIndex",
    packageName: "raft",
    patches: [
      {
        file: "follower.ts",
        from: "Math.min(lastNewIndex, log.durableIndex)",
        to: "log.durableIndex",
      },
    ],
  },
  // The last entry of an earlier term is committed by counting replicas, and a later leader can
  // overwrite it (Figure 8).
  {
    bug: "the leader replaces the term lookup of the commit rule with an index comparison that is off by one",
    packageName: "raft",
    patches: [
      {
        file: "replication.ts",
        from: "core.mayCommitByCounting(index)",
        to: "index >= core.termStartIndex - 1",
      },
    ],
  },
  // If the leader's own write completes the quorum, the entry stays uncommitted until another
  // acknowledgment advances.
  {
    bug: "a leader with peers does not recompute the commit index when its own write becomes durable",
    packageName: "raft",
    patches: [
      {
        file: "raft.ts",
        from: `"leader") replication.maybeCommit(core);`,
        to: `"leader" && core.peers.size === 0) replication.maybeCommit(core);`,
      },
    ],
  },
  // Each restart of the pipeline leaks part of the byte window, until the leader sends the peer no
  // more entries.
  {
    bug: "clearing a peer's in-flight appends does not reset their total size",
    packageName: "raft",
    patches: [
      {
        file: "progress.ts",
        from: `this.inflight = [];
    this.inflightBytesTotal = 0;`,
        to: "this.inflight = [];",
      },
    ],
  },

  // --- snapshots ---

  // The follower joins the start of one snapshot to the rest of a newer one and installs the
  // corrupt result.
  {
    bug: "a follower identifies an incoming snapshot by the leader's term alone",
    packageName: "raft",
    patches: [{ file: "snapshots.ts", from: " || receiving.snapshotIndex !== index", to: "" }],
  },
  // A follower with a long conflicting suffix commits and applies its own entries instead of
  // installing the snapshot.
  {
    bug: "a follower skips a snapshot if its log reaches the snapshot's index, without comparing the terms",
    packageName: "raft",
    patches: [
      {
        file: "snapshots.ts",
        from: "core.log.term(index) === term",
        to: "index <= core.log.lastIndex",
      },
    ],
  },
  // Every retry asks storage for the same deleted snapshot, so the peer never catches up under this
  // leader.
  {
    bug: "the leader leaves a chunk of a replaced snapshot to the retry timer instead of aborting the transfer",
    packageName: "raft",
    patches: [
      {
        file: "snapshots.ts",
        from: "if (data === null) return waitForResponse(progress);",
        to: "if (data === null) return;",
      },
    ],
  },

  // --- reads ---

  // A deposed leader gives a stale read index to a learner, or to a voter that does not complete a
  // joint quorum.
  {
    bug: "with at most three voters, any ReadIndex request counts as a quorum's confirmation of the leader",
    packageName: "raft",
    patches: [
      {
        file: "reads.ts",
        from: "core.quorum(1, (peer) => Number(peer === core.peers.get(from))) === 1",
        to: "core.configuration.voters.length <= 3",
      },
    ],
  },
  // Responses sent before a read arrived confirm it, so a deposed leader can serve a stale read.
  {
    bug: "the leader records the round that confirms a batch of reads before it increments the round",
    packageName: "raft",
    patches: [
      {
        file: "reads.ts",
        from: `nextRound(core);
  reads.inflightRound = reads.round;`,
        to: `reads.inflightRound = reads.round;
  nextRound(core);`,
      },
    ],
  },
  // A delayed response to a request from before a restart matches a new request and supplies a
  // stale read index.
  {
    bug: "the first ReadIndex request id of an incarnation is offset by addition instead of multiplication",
    packageName: "raft",
    patches: [
      {
        file: "core.ts",
        from: "(incarnation - 1) * READ_INDEX_IDS_MAX",
        to: "incarnation - 1 + READ_INDEX_IDS_MAX",
      },
    ],
  },
];
