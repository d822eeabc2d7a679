/** Bugs around the core: what clients are answered, what is on disk, and what the keys are. */
import type { Mutant } from "./mutant.ts";
import * as worlds from "./worlds.ts";

export const NODE_AND_DISK: readonly Mutant[] = [
  {
    bug: "an answer is matched by index only: another client's command is acknowledged",
    world: worlds.ELECTIONS,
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
    bug: "a proposal that lost its place in the log is called failed before that is certain",
    world: worlds.SNAPSHOTS,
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
    bug: "the log is called durable without a sync",
    world: worlds.POWER,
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
    bug: "a snapshot takes the place of the log before its bytes are synced",
    world: worlds.POWER,
    packageName: "storage",
    patches: [
      {
        file: "snapshot/snapshot-writer.ts",
        from: "if (chunk.done || this.#unsyncedBytes >= BYTES_PER_SYNC) {",
        to: "if (this.#unsyncedBytes >= BYTES_PER_SYNC) {",
      },
    ],
  },
  {
    bug: "a snapshot's new name is not synced before the log is cut",
    world: worlds.POWER,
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
    bug: "what a killed process left in the page cache is taken for durable",
    world: worlds.DISKS,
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
    bug: "the first transactions succeed whatever their compares say",
    world: worlds.BUSY,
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
    world: worlds.RETRIES,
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
    bug: "a snapshot brings no sessions along: a retry is executed again after it",
    world: worlds.RETRIES_AFTER_SNAPSHOTS,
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
    bug: "what a failed sync gave up is relied on, because it can be read",
    world: worlds.FAILED_SYNCS,
    packageName: "storage",
    patches: [
      {
        file: "open.ts",
        from: '  yield* io.do("write", info.path, (done) => file.write([scan.unproven], from, done));\n',
        to: "  void from;\n",
      },
    ],
  },
];
