/**
 * Mutants for corner cases, in which a restart, a snapshot, a small limit or a lease interacts with
 * a concurrent event.
 */
import { WITHOUT_SCENARIO, withFaults, type Mutant } from "./mutant.ts";

export const CORNER_CASE_MUTANTS: readonly Mutant[] = [
  {
    bug: "a node writes its snapshots with a stale configuration",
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
    bug: "a configuration that exists only in the log is lost on restart",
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
    bug: "a WAL segment is removed before the start of the next one is durable",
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
    bug: "a write is acknowledged before the durable file records its WAL segment",
    packageName: "storage",
    // A check must fall between the acknowledgment and that record, and delete the segment.
    overrides: { recoveryCheckRate: 1, segmentBytes: 4096 },
    patches: [
      {
        file: "wal/wal-writer.ts",
        from: `          this.syncDurableFile(() => {
            this.preallocate();
            done();
          })`,
        to: `          void [this.syncDurableFile(() => this.preallocate()), done()]`,
      },
    ],
  },
  {
    bug: "after a full disk, a WAL segment is created before the start of the previous one is durable",
    packageName: "storage",
    // The check for free space must fall within the first fsync of a segment.
    overrides: {
      ...withFaults("full disk"),
      nodeCount: 2,
      segmentBytes: 4096,
      valueBytesMax: 2000,
      restUs: 0,
      syncUsMin: 50_000,
      recoveryCheckRate: 0.5,
    },
    patches: [{ file: "wal/segment-preallocator.ts", from: " || this.#isStarting", to: "" }],
  },
  {
    bug: "recovery deletes the previous snapshot before the newest one's name is durable",
    packageName: "storage",
    patches: [
      {
        file: "open.ts",
        from: "files.snapshots.length > 0) yield*",
        to: "files.snapshots.length < 0) yield*",
      },
    ],
  },
  {
    bug: "a WAL frame marks itself as durable before any fsync",
    packageName: "storage",
    patches: [
      {
        file: "wal/records.ts",
        from: "      watermark,\n      recordCount:",
        to: "      watermark: offset + bytes.length + largeBytes,\n      recordCount:",
      },
    ],
  },
  {
    bug: "a restored session table loses its LRU order and evicts the wrong sessions",
    packageName: "node",
    overrides: WITHOUT_SCENARIO,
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
    bug: "a snapshot includes commands that were applied while it was being written",
    packageName: "kv",
    patches: [
      {
        file: "codec/snapshot.ts",
        from: "log.between(entry, compactedRevision + 1, revision)",
        to: "log.between(entry, compactedRevision + 1, Infinity)",
      },
    ],
  },
  {
    bug: "a compacted revision can still be read",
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
    bug: "compaction discards the versions visible at the oldest readable revision",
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
    bug: "a voter that has just restarted votes while a leader lease may still depend on it",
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
    bug: "a leader serves lease reads after starting a leadership transfer",
    packageName: "raft",
    patches: [{ file: "transfer.ts", from: "core.reads.leaseVoid = true;", to: "" }],
  },
  {
    bug: "a leader regains its lease after aborting a transfer that may still succeed",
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
    bug: "a fully compacted store is restored one revision too early",
    packageName: "kv",
    overrides: WITHOUT_SCENARIO,
    patches: [
      {
        file: "codec/snapshot.ts",
        from: "restoreAt(revision, compacted - 1)",
        to: "restoreAt(compacted - 1 === revision ? revision - 1 : revision, compacted - 1)",
      },
    ],
  },
  {
    bug: "the cached responses of closed sessions still count toward the size limit",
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
