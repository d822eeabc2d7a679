/** Mutants outside the core: client responses, storage, sessions and the key-value store. */
import { WITHOUT_SCENARIO, type Mutant } from "./mutant.ts";

export const NODE_AND_STORAGE_MUTANTS: readonly Mutant[] = [
  {
    bug: "a proposal is matched by index only, so another client's command is acknowledged",
    packageName: "node",
    patches: [
      {
        file: "pending-proposals.ts",
        from: "if (pending.term === entry.term) {",
        to: "if (pending.term > 0) {",
      },
    ],
  },
  {
    bug: "a proposal with an unknown outcome is reported as superseded",
    packageName: "node",
    patches: [
      {
        file: "pending-proposals.ts",
        from: 'takeThrough(index)) {\n      done({ kind: "unknown", leaderId: null });',
        to: 'takeThrough(index)) {\n      done({ kind: "superseded", leaderId: null });',
      },
    ],
  },
  {
    bug: "the WAL is reported as durable without an fsync",
    packageName: "storage",
    patches: [
      {
        file: "wal/wal-writer.ts",
        from: "if (this.#durable < position || !allocated) {",
        to:
          "if (!isFirst) this.#io.write(file, info.path, buffers, position, finish);\n" +
          "    else if (this.#durable < position || !allocated) {",
      },
    ],
  },
  {
    bug: "a snapshot replaces the log before its data is fsynced",
    packageName: "storage",
    patches: [
      {
        file: "snapshot/snapshot-writer.ts",
        from: "if (chunk.done || this.#unsyncedBytes >= BYTES_PER_SYNC.value) {",
        to: "if (this.#unsyncedBytes >= BYTES_PER_SYNC.value) {",
      },
    ],
  },
  {
    bug: "a snapshot's rename is not fsynced before the log is compacted",
    packageName: "storage",
    patches: [
      {
        file: "snapshot/snapshot-store.ts",
        from: "yield* this.#io.rename(finished.path, path);",
        to:
          'yield* this.#io.do("rename", path, (done) =>\n' +
          "        this.#io.disk.rename(finished.path, path, done),\n" +
          "      );",
      },
    ],
  },
  {
    bug: "data that a killed process left in the page cache is treated as durable",
    packageName: "storage",
    patches: [
      {
        file: "open.ts",
        from: 'yield* io.do("sync", info.path, (done) => file.sync(done));',
        to: "",
      },
    ],
  },
  {
    bug: "the first transactions succeed regardless of their compares",
    packageName: "kv",
    patches: [
      {
        file: "mvcc/write.ts",
        from: "this.#decisions[this.#decided] === true;",
        to: "this.#decisions[this.#decided] === true || this.#store.revision < 10;",
      },
    ],
  },
  {
    bug: "a retry is executed again",
    packageName: "node",
    patches: [
      {
        file: "sessions/deduplication.ts",
        from: "tableOf().lookUp(session, sequence, answeredThrough, owner);",
        to: '(tableOf().lookUp(session, sequence, answeredThrough, owner), { kind: "new" });',
      },
    ],
  },
  {
    bug: "sessions are not restored from a snapshot, so a retry is executed again",
    packageName: "node",
    patches: [
      {
        file: "sessions/with-sessions.ts",
        from: "          table = restored;",
        to: "          void restored;",
      },
    ],
  },
  {
    bug: "data whose fsync failed is treated as durable because it is readable",
    packageName: "storage",
    patches: [
      {
        file: "open.ts",
        from: '  yield* io.do("write", info.path, (done) => file.write([scan.unproven], from, done));\n',
        to: "  void from;\n",
      },
    ],
  },
  {
    bug: "a late copy of the last command whose response was discarded is applied again",
    packageName: "node",
    patches: [
      {
        file: "sessions/table.ts",
        from: "return sequence <= session.forgottenThrough ?",
        to: "return sequence < session.forgottenThrough ?",
      },
    ],
  },
  {
    bug: "a new WAL segment does not repeat the term and vote",
    packageName: "storage",
    overrides: WITHOUT_SCENARIO,
    patches: [
      {
        file: "wal/wal-writer.ts",
        from: "      this.#builder.addHardState(this.hardState);\n",
        to: "",
      },
    ],
  },
];
