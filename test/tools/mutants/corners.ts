/**
 * Bugs at the seams: where a restart, a snapshot, a small limit or a lease meets something else that
 * happens at the same time.
 */
import type { Mutant } from "./mutant.ts";
import * as worlds from "./worlds.ts";

export const CORNERS: readonly Mutant[] = [
  {
    bug: "a node writes its snapshots with an old configuration",
    world: worlds.CHANGING_SNAPSHOTS,
    packageName: "node",
    patches: [
      {
        file: "snapshot-taker.ts",
        from: "      this.#configuration = configuration;\n      this.#configurationIndex = entry.index;",
        to: "      void configuration;",
      },
    ],
  },
  {
    bug: "a configuration that only the log has is lost at a restart",
    world: worlds.CHANGING_SNAPSHOTS,
    packageName: "raft",
    patches: [
      {
        file: "configurations.ts",
        from: "return [snapshot ?? initial, ...configurationsIn(entries)];",
        to: "return [snapshot ?? initial, ...configurationsIn(entries.slice(0, 0))];",
      },
    ],
  },
  {
    bug: "a segment is removed before the beginning of the next one is durable",
    world: worlds.SEGMENTS,
    packageName: "storage",
    patches: [
      {
        file: "wal/wal-writer.ts",
        from: "(this.#durable > 0 ? 1 : 2)",
        to: "1",
      },
    ],
  },
  {
    bug: "a frame of the log says that it is durable itself, before any sync",
    world: worlds.SEGMENTS,
    packageName: "storage",
    patches: [
      {
        file: "wal/records.ts",
        from: "      watermark,\n      recordCount:",
        to: "      watermark: offset + end,\n      recordCount:",
      },
    ],
  },
  {
    bug: "a restored table of sessions has lost who was silent for longest, and lets others go",
    world: worlds.CROWDED_SESSIONS,
    packageName: "node",
    patches: [
      {
        file: "sessions/table.ts",
        from: "of this.#sessions) {\n      view.setFloat64(at, id);",
        to:
          "of [...this.#sessions].toSorted(([left], [right]) => left - right)) {\n" +
          "      view.setFloat64(at, id);",
      },
    ],
  },
  {
    bug: "a snapshot has commands that were applied while it was written",
    world: worlds.LONG_SNAPSHOTS,
    packageName: "kv",
    patches: [
      {
        file: "codec/snapshot.ts",
        from: "    if (version.modRevision > revision) continue;\n",
        to: "",
      },
    ],
  },
  {
    bug: "a revision that was compacted away can still be asked for",
    world: worlds.OLD_REVISIONS,
    packageName: "kv",
    patches: [
      {
        file: "mvcc/range.ts",
        from: "revision < store.compactedRevision ?",
        to: "revision + 2 < store.compactedRevision ?",
      },
    ],
  },
  {
    bug: "compaction forgets what was there at the oldest revision that can be read",
    world: worlds.OLD_REVISIONS,
    packageName: "kv",
    patches: [
      {
        file: "mvcc/store.ts",
        from: "const prunable = this.#prunableRevision();",
        to: "const prunable = this.#prunableRevision() + 1;",
      },
    ],
  },
  {
    bug: "a voter that has just restarted votes, though a lease may rest on what it answered before",
    // Found by the package's own tests: a run that shows it is too rare to wait for.
    world: null,
    packageName: "raft",
    patches: [
      {
        file: "election.ts",
        from: "const hasJustStarted = leaseReads && core.now < electionTicksMin;",
        to: "const hasJustStarted = leaseReads && core.now < 0 * electionTicksMin;",
      },
      {
        file: "core.ts",
        from: "options.leaseReads && hardState.term > 0 ? options.electionTicksMin : 0;",
        to: "0;",
      },
    ],
  },
  {
    bug: "a leader reads by its lease after it has handed over",
    world: worlds.HANDED_LEASES,
    packageName: "raft",
    patches: [{ file: "transfer.ts", from: "core.reads.leaseVoid = true;", to: "" }],
  },
  {
    bug: "a leader has its lease back when it gives up a handover that may still come about",
    world: worlds.LATE_HANDOVERS,
    packageName: "raft",
    patches: [
      {
        file: "transfer.ts",
        from: "  core.transfer = null;\n",
        to: '  core.transfer = null;\n  if (phase === "aborted") core.reads.leaseVoid = false;\n',
      },
    ],
  },
  {
    bug: "a store of which all but the newest revision was compacted is restored one revision back",
    world: worlds.OLD_SNAPSHOTS,
    packageName: "kv",
    patches: [
      {
        file: "codec/snapshot.ts",
        from: "restoreAt(revision, compacted - 1)",
        to: "restoreAt(compacted - 1 === revision ? revision - 1 : revision, compacted - 1)",
      },
    ],
  },
  {
    bug: "the answers of closed sessions count against those that are open",
    world: worlds.CROWDED_SESSIONS,
    packageName: "node",
    patches: [
      {
        file: "sessions/table.ts",
        from: "    this.#byteCount -= session.byteCount;\n",
        to: "",
      },
    ],
  },
];
