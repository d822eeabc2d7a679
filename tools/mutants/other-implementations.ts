/**
 * Mutants for known bugs of other Raft implementations. Raftarium had the same bugs until tests for
 * them were added.
 */
import { WITHOUT_SCENARIO, type Mutant } from "./mutant.ts";

export const KNOWN_BUG_MUTANTS: readonly Mutant[] = [
  {
    bug: "entries are applied although the snapshot before them was never restored",
    packageName: "node",
    // A second snapshot must arrive while the first is still being read.
    overrides: {
      nodeCount: 3,
      snapshotEntries: 3,
      trailingEntries: 0,
      snapshotReadUsMax: 15_000_000,
      entriesPerAppendMax: 1,
      faults: [
        { kind: "hung disk", intervalUs: 2_000_000, durationUs: 1_500_000 },
        { kind: "isolate node", intervalUs: 1_500_000, durationUs: 900_000 },
      ],
    },
    patches: [
      {
        file: "applier.ts",
        from: "      this.#awaitsRestore = !found;",
        to: "      this.#awaitsRestore = false;",
      },
    ],
  },
  {
    bug: "a snapshot abandoned after its last chunk is never reported to the core",
    packageName: "node",
    overrides: WITHOUT_SCENARIO,
    patches: [
      {
        file: "snapshot-taker.ts",
        from: "this.#onSaved(snapshot.index, ",
        to: "if (isCurrent) this.#onSaved(snapshot.index, ",
      },
    ],
  },
  {
    bug: "a voter that sees a later term is free to vote during the leader lease",
    packageName: "raft",
    patches: [
      {
        file: "election.ts",
        from: "  core.term = term;\n  core.votedFor = null;",
        to: "  core.term = term;\n  core.leaderLeaseUntilTick = 0;\n  core.votedFor = null;",
      },
    ],
  },
  {
    bug: "a node forced to campaign counts its own vote during the leader lease",
    packageName: "raft",
    patches: [
      {
        file: "election.ts",
        from: "(checkQuorum && core.now < core.leaderLeaseUntilTick)) return;",
        to: "(checkQuorum && core.now < 0)) return;",
      },
    ],
  },
  {
    bug: "the entries that a follower needs after an in-flight snapshot are compacted",
    packageName: "raft",
    patches: [
      {
        file: "snapshots.ts",
        from: "index - snapshotsHeld * betweenSnapshots",
        to: "index - 0 * snapshotsHeld * betweenSnapshots",
      },
    ],
  },
  {
    bug: "leadership is transferred to a follower that has stopped acknowledging entries",
    packageName: "raft",
    overrides: {
      nodeCount: 3,
      priorities: true,
      faults: [{ kind: "hung disk", intervalUs: 3_000_000, durationUs: 6_000_000 }],
    },
    patches: [
      {
        file: "replication.ts",
        from: "    progress.isCaughtUp(core.now, lastIndex)",
        to: "    progress.isCaughtUp(-Infinity, lastIndex)",
      },
    ],
  },
  {
    bug: "a leader with a full disk keeps leading although other nodes have space",
    packageName: "raft",
    patches: [
      {
        file: "transfer.ts",
        from: "core.diskFull ? -1 : priority",
        to: "priority",
      },
    ],
  },
  {
    bug: "a stale member list adds a removed member again",
    packageName: "raft",
    overrides: WITHOUT_SCENARIO,
    patches: [
      {
        file: "membership.ts",
        from: "if ([...next.voters, ...next.learners].some(wasRemoved)) return null;",
        to: "void wasRemoved;",
      },
    ],
  },
];
