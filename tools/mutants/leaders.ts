/**
 * Mutants for a leader's duties other than log replication: reads, snapshots, membership changes
 * and timers.
 */
import type { Mutant } from "./mutant.ts";

export const LEADER_MUTANTS: readonly Mutant[] = [
  {
    bug: "a leader serves reads without confirming its leadership",
    packageName: "raft",
    patches: [
      {
        file: "reads.ts",
        from: "if (core.confirmedRound() < reads.inflightRound) return;",
        to: "",
      },
    ],
  },
  {
    bug: "a leader serves reads before it has committed an entry of its own term",
    packageName: "raft",
    patches: [
      {
        file: "reads.ts",
        from: "return core.commitIndex >= core.termStartIndex;",
        to: "return core.commitIndex >= 0;",
      },
    ],
  },
  {
    bug: "a stale response confirms the current read round",
    packageName: "raft",
    patches: [
      {
        file: "replication.ts",
        from: "progress.readRound = Math.max(progress.readRound, message.readRound);",
        to: "progress.readRound = core.reads.round;",
      },
      {
        file: "replication.ts",
        from: "message.readRound <= core.reads.round",
        to: "message.readRound >= 0",
      },
    ],
  },
  {
    bug: "new reads join a read round that is already in flight",
    packageName: "raft",
    patches: [
      {
        file: "reads.ts",
        from: "if (reads.waiting.length > 0 && reads.inflight.length === 0) startRound(core);",
        to:
          "if (reads.inflight.length > 0) reads.inflight.push(...reads.waiting.splice(0)); " +
          "else if (reads.waiting.length > 0) startRound(core);",
      },
    ],
  },
  {
    bug: "a read does not wait for the state machine",
    packageName: "raft",
    patches: [
      {
        file: "reads.ts",
        from: "reads.confirmed = reads.confirmed.filter((read) => read.index > core.appliedIndex);",
        to: "reads.confirmed = [];",
      },
      {
        file: "reads.ts",
        from: "    if (index <= core.appliedIndex) core.effects.push(",
        to: "    core.effects.push(",
      },
    ],
  },
  {
    bug: "a snapshot older than the commit index is installed",
    packageName: "raft",
    patches: [
      {
        file: "snapshots.ts",
        from: "if (index <= core.commitIndex || core.log.term(index) === term) {",
        to: "if (index < 0) {",
      },
    ],
  },
  {
    bug: "a leader that cannot reach a majority does not step down",
    packageName: "raft",
    patches: [
      {
        file: "election.ts",
        from: "if (silentTicks < electionTicksMax) return;",
        to: "if (silentTicks >= 0) return;",
      },
    ],
  },
  {
    bug: "a membership change is accepted before this term has a committed entry",
    packageName: "raft",
    patches: [
      {
        file: "membership.ts",
        from: "    core.commitIndex >= core.termStartIndex &&\n    core.configurationIndex",
        to: "    core.configurationIndex",
      },
    ],
  },
  {
    bug: "a membership change is accepted while another is in progress",
    packageName: "raft",
    patches: [
      {
        file: "membership.ts",
        from: "    core.configurationIndex <= core.commitIndex &&\n    !isJoint(core.configuration);",
        to: "    core.configurationIndex >= 0;",
      },
    ],
  },
  {
    bug: "a joint configuration decides by a majority of all its voters together",
    packageName: "raft",
    patches: [
      {
        file: "quorum.ts",
        from: "  return Math.min(incoming, majorityValue(votersOutgoing, valueOf));",
        to: "  return majorityValue(votersOf(configuration), valueOf);",
      },
    ],
  },
  {
    bug: "learners count toward majorities",
    packageName: "raft",
    patches: [
      {
        file: "quorum.ts",
        from: "  const incoming = majorityValue(voters, valueOf);",
        to: "  const incoming = majorityValue([...voters, ...configuration.learners], valueOf);",
      },
    ],
  },
  {
    bug: "matchIndex decreases when responses arrive out of order",
    packageName: "raft",
    patches: [
      {
        file: "progress.ts",
        from: "    if (index <= this.matchIndex) return;\n    this.matchIndex = index;",
        to: "    if (index === this.matchIndex) return;\n    this.matchIndex = index;",
      },
    ],
  },
  {
    bug: "a candidate ignores the leader of its term",
    packageName: "raft",
    patches: [
      {
        file: "raft.ts",
        from: "  if (core.leaderId !== null && core.leaderId !== from) return false;",
        to: '  if (core.role === "candidate") return false;',
      },
    ],
  },
  {
    bug: "any message resets the election timer",
    packageName: "raft",
    patches: [
      {
        file: "raft.ts",
        from: "      return receive(core, input.from, input.message);",
        to:
          "      core.resetElectionTimer();\n" +
          "      return receive(core, input.from, input.message);",
      },
    ],
  },
  {
    bug: "election timeouts are all the same",
    packageName: "raft",
    patches: [
      {
        file: "core.ts",
        from: "random.integer(electionTicksMin, electionTicksMax)",
        to: "random.integer(electionTicksMin, electionTicksMin + 0 * electionTicksMax)",
      },
    ],
  },
  {
    bug: "a vote is granted only to a strictly longer log",
    packageName: "raft",
    patches: [
      {
        file: "core.ts",
        from: "lastLogIndex >= lastIndex",
        to: "lastLogIndex > lastIndex",
      },
    ],
  },
  {
    bug: "any response extends the leader lease, however long it was in flight",
    packageName: "raft",
    patches: [
      {
        file: "reads.ts",
        from: "  return leaseClock(core) - reads.leaseTick <",
        to: "  const heardTick = core.quorum(core.now, (peer) => peer.lastHeardTick);\n  reads.leaseTick = Math.max(reads.leaseTick, heardTick);\n  return leaseClock(core) - reads.leaseTick <",
      },
    ],
  },
  {
    bug: "a ReadIndex request confirms itself with three voters, even from a learner or in joint consensus",
    packageName: "raft",
    patches: [
      {
        file: "reads.ts",
        from: "core.quorum(1, (peer) => Number(peer === core.peers.get(from))) === 1;",
        to: "core.configuration.voters.length <= 3;",
      },
    ],
  },
];
