/** Bugs that other implementations had, and this one, too, until it was asked for them. */
import type { Mutant } from "./mutant.ts";
import * as worlds from "./worlds.ts";

export const BUGS_OF_OTHERS: readonly Mutant[] = [
  {
    bug: "entries are applied though the snapshot before them was replaced before its turn",
    // Found by the package's own tests: leaders keep what a follower needs after its snapshot, so that
    // three in a row are too rare to wait for.
    world: null,
    packageName: "node",
    patches: [
      {
        file: "applier.ts",
        from: "      this.#awaitsRestore = !found;",
        to: "      this.#awaitsRestore = false;",
      },
    ],
  },
  {
    bug: "the core never hears of a snapshot that was given up when storage had all of it",
    world: worlds.OVERTAKEN_SNAPSHOTS,
    packageName: "node",
    patches: [
      {
        file: "snapshot-taker.ts",
        from: "          this.#onSaved(snapshot.index, ",
        to: "          if (isCurrent) this.#onSaved(snapshot.index, ",
      },
    ],
  },
  {
    bug: "a voter that a later term made forget its leader is free to vote, whatever it promised",
    world: worlds.LEASES,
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
    bug: "who campaigns out of turn counts its own vote, though it has just answered a leader",
    world: worlds.LEASES,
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
    bug: "the log goes that a follower needs after the snapshot that it is being sent",
    world: worlds.SNAPSHOTS,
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
    bug: "who has nearly all entries is handed over to, though it acknowledges no more",
    world: worlds.PREFERENCES,
    packageName: "raft",
    patches: [
      {
        file: "replication.ts",
        from: "    progress.isGettingOn(core.now, lastIndex)",
        to: "    progress.isGettingOn(-Infinity, lastIndex)",
      },
    ],
  },
  {
    bug: "a leader whose disk is full leads on, and refuses what others have room for",
    world: worlds.BUSY,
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
    bug: "a list of members made before another's change brings back who has left",
    world: worlds.MEMBER_LISTS,
    packageName: "raft",
    patches: [
      {
        file: "membership.ts",
        from: "if ([...next.voters, ...next.learners].some(wasRemoved)) return null;",
        to: "void wasRemoved;",
      },
    ],
  },
];
