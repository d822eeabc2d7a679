/**
 * Tests of MVCC compaction. A new store is at revision 1, so the first write creates revision 2.
 */
import { describe, expect, test } from "vitest";
import { bytesOf } from "@raftarium/bytes";
import { encodeCommand, encodePut } from "../codec/command.ts";
import { ERRORS } from "../errors.ts";
import { createKv, type KvMachine } from "../state-machine.ts";
import type { Operation } from "../types.ts";
import { NO_END, put, del, range, txn, apply, all, revisionsOf } from "../testing/requests.ts";

/** `pnpm test:slow` multiplies the size of these tests by ten. */
const SCALE = Number(process.env["TEST_SCALE"] ?? 1);

describe("compaction", () => {
  function filled(options: object = {}): KvMachine {
    const kv = createKv(options);
    for (const value of ["1", "2", "3"]) apply(kv, put("a", value));
    apply(kv, put("b", "1"));
    apply(kv, del("b"));
    return kv;
  }

  test("compaction rejects reads below the compacted revision, but not at it", () => {
    const kv = filled();
    expect(apply(kv, { kind: "compact", revision: 3 })).toEqual({
      ok: true,
      response: { kind: "compact", revision: 6 },
    });
    expect(kv.range(range("a", { revision: 2 }))).toEqual(ERRORS.compacted);
    expect(all(kv, { revision: 3 })).toEqual(["a=2"]);
    expect(all(kv, { revision: 5 })).toEqual(["a=3", "b=1"]);
    expect(all(kv)).toEqual(["a=3"]);
  });

  test("compaction fails at an already compacted or a future revision", () => {
    const kv = filled();
    expect(apply(kv, { kind: "compact", revision: 7 })).toEqual(ERRORS.futureRevision);
    apply(kv, { kind: "compact", revision: 4 });
    expect(apply(kv, { kind: "compact", revision: 4 })).toEqual(ERRORS.compacted);
    expect(apply(kv, { kind: "compact", revision: 3 })).toEqual(ERRORS.compacted);
  });

  test("compaction frees unreadable versions and keeps the latest version of a live key", () => {
    const kv = filled();
    apply(kv, { kind: "compact", revision: 6 });
    // Pruning happens on later writes and on ticks.
    kv.snapshotBytes();
    expect(kv.stats()).toMatchObject({ versionCount: 1, revision: 6 });
    expect(revisionsOf(kv, "a")).toEqual([6, 2, 4, 3]);
    apply(kv, put("b", "again"));
    expect(revisionsOf(kv, "b")).toEqual([7, 7, 7, 1]);
  });

  test("pruning frees each version once when a revision deletes and recreates a key", () => {
    const kv = createKv();
    apply(kv, { kind: "lease-grant", id: 7n, ttl: 10 });
    const fromA: Operation = { kind: "delete-range", key: bytesOf("a"), rangeEnd: NO_END };
    const recreate = txn({ success: [fromA, put("a", "1", { lease: 7n })] });
    for (let count = 0; count < 5; count += 1) apply(kv, recreate);
    apply(kv, txn({ success: [txn({ success: [put("a", "2")] }), fromA, put("b", "1")] }));
    apply(kv, { kind: "compact", revision: 7 });
    for (let count = 0; count < 10; count += 1) kv.snapshotBytes();
    expect(all(kv)).toEqual(["b=1"]);
    expect(kv.stats()).toMatchObject({ versionCount: 1, historyBytes: 0 });
  });

  test("pruning after a compaction is spread over many commands", () => {
    const kv = createKv();
    for (let count = 0; count < 5000; count += 1) apply(kv, put("a", "1"));
    apply(kv, { kind: "compact", revision: 5001 });
    let before = kv.stats().versionCount;
    for (let count = 0; count < 3000; count += 1) {
      apply(kv, put("a", "2"));
      const after = kv.stats().versionCount;
      expect(before - after).toBeLessThan(5);
      before = after;
    }
    expect(before).toBeLessThan(3002);
  });

  test("automatic compaction is proposed once the history exceeds its limit by half", () => {
    const kv = createKv({ historyRevisionsMax: 10 });
    for (let count = 0; count < 15; count += 1) apply(kv, put("a", "1"));
    expect(kv.maintenance()).toBeNull();
    apply(kv, put("a", "1"));
    const command = kv.maintenance();
    expect(command).toEqual(encodeCommand({ kind: "compact", revision: 7 }));
    kv.apply(command as Uint8Array, 1);
    expect(kv.maintenance()).toBeNull();
    expect(kv.range(range("a", { revision: 6 }))).toEqual(ERRORS.compacted);
    expect(kv.range(range("a", { revision: 7 }))).toMatchObject({ ok: true });
  });

  test("the history stays bounded during many puts to 10,000 keys", () => {
    const kv = createKv({ historyRevisionsMax: 1000 });
    const commands = Array.from({ length: 10_000 }, (_, index) =>
      encodePut(bytesOf(`key-${index}`), new Uint8Array(16)),
    );
    let versionsMax = 0;
    for (let count = 0; count < 20_000 * SCALE; count += 1) {
      kv.apply(commands[(count * 7919) % commands.length] as Uint8Array, count);
      if (count % 1000 > 0) continue;
      const compaction = kv.maintenance();
      if (compaction !== null) kv.apply(compaction, count);
      versionsMax = Math.max(versionsMax, kv.stats().versionCount);
    }
    expect(kv.stats().revision).toBe(20_000 * SCALE + 1);
    expect(versionsMax).toBeLessThan(10_000 + 4000);
    expect(kv.stats().byteCount).toBeLessThan(14_000 * 120);
  });
});
