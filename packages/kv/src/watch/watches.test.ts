/** Tests that compare the events that watches receive with the changes that the store reports. */
import { bytesOf, nameOf } from "@raftarium/bytes";
import * as fc from "fast-check";
import { expect, onTestFinished, test, vi } from "vitest";
import type { KvEvent } from "./events.ts";
import { encodeCommand } from "../codec/command.ts";
import { createKv, type KvChange, type KvMachine } from "../machine.ts";
import type { Steps } from "../steps.ts";
import { Store } from "../mvcc/store.ts";
import { commandArbitrary, keyArbitrary } from "../testing/arbitrary.ts";
import { ALL, apply, del, put, txn } from "../testing/requests.ts";
import type { Command, KeyValue } from "../types.ts";
import type { Watch, WatchListener, WatchRequest, Watches } from "./watches.ts";

/** A scheduler that queues incremental tasks until the test runs them. */
class Later {
  readonly waiting: Steps<void>[] = [];
  readonly run = (steps: Steps<void>): void => {
    this.waiting.push(steps);
  };

  draw(): void {
    const steps = this.waiting.shift();
    if (steps?.next().done === false) this.waiting.push(steps);
  }

  finish(): void {
    while (this.waiting.length > 0) this.draw();
  }
}

class Ear implements WatchListener {
  isFull = false;
  readonly heard: KvEvent[] = [];
  compactedAt = 0;
  isSynced = false;
  #flushed = 0;

  add(event: KvEvent): void {
    // The events of a revision arrive in one batch, and no revision is repeated.
    expect(event.revision).toBeGreaterThan(this.#flushed);
    expect(event.revision).toBeGreaterThanOrEqual(this.heard.at(-1)?.revision ?? 0);
    this.heard.push({ ...event, key: event.key.slice() });
  }

  flush(): void {
    this.#flushed = this.heard.at(-1)?.revision ?? 0;
  }

  compacted(revision: number): void {
    this.compactedAt = revision;
  }

  synced(): void {
    this.isSynced = true;
  }
}

const textOfPair = (kv: KeyValue | null): string =>
  kv === null ? "-" : `${nameOf(kv.value)}@${kv.modRevision}/${kv.version}`;
const lineOf = ({ revision, key, kv, prevKv }: KvEvent): string =>
  `${revision} ${nameOf(key)}: ${textOfPair(prevKv)} > ${textOfPair(kv)}`;

function rowsOf(kv: KvMachine): Map<string, KeyValue> {
  const found = kv.range({ kind: "range", ...ALL });
  if (!found.ok) throw new Error(found.message);
  return new Map(found.response.kvs.map((row) => [nameOf(row.key), row]));
}

/**
 * Returns the expected events of a command, from the store's change list and independently computed
 * versions.
 */
function written(before: Map<string, KeyValue>, changes: readonly KvChange[], revision: number) {
  const now = new Map(before);
  return changes.map(({ key, value }) => {
    const name = nameOf(key);
    const old = now.get(name);
    let kv: KeyValue | null = null;
    if (value !== null) {
      const { createRevision = revision, version = 0 } = old ?? {};
      kv = { key, value, createRevision, modRevision: revision, version: version + 1 };
      now.set(name, kv);
    } else now.delete(name);
    const prevKv = kv?.createRevision === revision ? null : (before.get(name) ?? null);
    return { name, line: lineOf({ key, revision, kv, prevKv }) };
  });
}

/** Sorts events by key with a stable sort, because a range delete lists its keys in any order. */
function byKey(lines: readonly string[]): string[] {
  const keyOf = (line: string): string => line.split(":")[0]!;
  return lines.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : keyOf(a) > keyOf(b) ? 1 : 0));
}

interface Opened {
  readonly ear: Ear;
  readonly watch: Watch;
  readonly request: WatchRequest;
  readonly from: number;
}

const stepArbitrary = fc.oneof(
  { weight: 6, arbitrary: commandArbitrary.map((command) => ({ do: "apply" as const, command })) },
  {
    weight: 2,
    arbitrary: fc.record({
      do: fc.constant("open" as const),
      key: keyArbitrary,
      rangeEnd: fc.constantFrom(Uint8Array.of(), Uint8Array.of(0)),
      startRevision: fc.integer({ min: 0, max: 30 }),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ do: fc.constant("block" as const), which: fc.nat(5) }),
  },
  { weight: 4, arbitrary: fc.constant({ do: "step" as const }) },
  { weight: 1, arbitrary: fc.constant({ do: "restore" as const }) },
);

test("every watch receives each revision once, complete and in order, or is told that it was compacted", () => {
  fc.assert(
    fc.property(fc.array(stepArbitrary, { maxLength: 60, size: "max" }), (steps) => {
      const kv = createKv();
      const later = new Later();
      const watches: Watches = kv.watches(later.run);
      const opened: Opened[] = [];
      const lines = new Map<number, { name: string; line: string }[]>();
      const carryOut = (command: Command): void => {
        const before = rowsOf(kv);
        const { revision } = kv.stats();
        const { changes } = kv.apply(encodeCommand(command), 1);
        if (kv.stats().revision > revision)
          lines.set(revision + 1, written(before, changes, revision + 1));
        watches.advance();
      };
      for (const step of steps) {
        if (step.do === "apply") carryOut(step.command);
        else if (step.do === "step") later.draw();
        else if (step.do === "open") {
          const ear = new Ear();
          const from = step.startRevision || kv.stats().revision + 1;
          opened.push({ ear, watch: watches.open(step, ear), request: step, from });
        } else if (step.do === "block") {
          const { ear, watch } = opened[step.which] ?? {};
          if (ear === undefined) continue;
          ear.isFull = !ear.isFull;
          if (!ear.isFull) watch?.resume();
        } else {
          const pieces = [...kv.snapshot()];
          const restoring = kv.restore();
          for (const piece of pieces) restoring.write(piece);
          restoring.end();
        }
      }
      for (const { ear, watch } of opened) {
        ear.isFull = false;
        watch.resume();
      }
      later.finish();
      const { revision: newest, compactedRevision } = kv.stats();
      for (const { ear, watch, request, from } of opened) {
        const isOne = request.rangeEnd?.length === 0;
        const start = nameOf(request.key);
        const isWanted = (name: string): boolean => (isOne ? name === start : name >= start);
        const until = ear.compactedAt > 0 ? (ear.heard.at(-1)?.revision ?? 0) : newest;
        expect(ear.heard.every(({ revision }) => revision >= from && revision <= until)).toBe(true);
        for (let revision = from; revision <= until; revision += 1) {
          const all = (lines.get(revision) ?? []).filter(({ name }) => isWanted(name));
          const expected = all.map(({ line }) => line);
          const found = ear.heard.filter((event) => event.revision === revision).map(lineOf);
          // Previous values from before the compacted revision may have been pruned.
          const bare = (line: string): string => line.replace(/: .* > /, ": ");
          const isOld = revision <= compactedRevision + 1;
          expect(byKey(isOld ? found.map(bare) : found)).toEqual(
            byKey(isOld ? expected.map(bare) : expected),
          );
        }
        if (ear.compactedAt === 0) expect(watch.isSynced).toBe(true);
        else expect(ear.compactedAt).toBeLessThanOrEqual(compactedRevision + 1);
      }
    }),
    { numRuns: 300 },
  );
});

test("a txn's events follow its operation order, and a range delete's events follow key order", () => {
  const kv = createKv();
  for (const key of ["a", "b", "c", "d", "z"]) apply(kv, put(key, "1"));
  // Give one key a second version.
  apply(kv, put("b", "2"));
  const later = new Later();
  const watches = kv.watches(later.run);
  const [live, late] = [new Ear(), new Ear()];
  watches.open(ALL, live);
  apply(kv, txn({ success: [put("z", "2"), del("a", "d"), put("m", "1")] }));
  watches.advance();
  watches.open({ ...ALL, startRevision: 8 }, late);
  later.finish();
  const expected = ["8 z: 1@6/1 > 2@8/2", "8 a: 1@2/1 > -", "8 b: 2@7/2 > -", "8 c: 1@4/1 > -"];
  expect(live.heard.map(lineOf)).toEqual([...expected, "8 m: - > 1@8/1"]);
  expect(late.heard).toEqual(live.heard);
});

test("a delete and a put of one key in one revision arrive in order on live, late and single-key watches", () => {
  const kv = createKv();
  apply(kv, put("a", "1"));
  apply(kv, put("b", "1"));
  const later = new Later();
  const watches = kv.watches(later.run);
  const [live, late, one] = [new Ear(), new Ear(), new Ear()];
  watches.open(ALL, live);
  const long = "2".repeat(300_000);
  const fromA = { kind: "delete-range", key: bytesOf("a"), rangeEnd: ALL.rangeEnd } as const;
  apply(kv, txn({ success: [fromA, put("a", long), fromA, put("b", "2")] }));
  watches.advance();
  watches.open({ ...ALL, startRevision: 4 }, late);
  watches.open({ key: bytesOf("a"), startRevision: 4 }, one);
  later.finish();
  const ofA = ["4 a: 1@2/1 > -", `4 a: - > ${long}@4/1`, "4 a: 1@2/1 > -"];
  const [first, ...rest] = ofA;
  expect(live.heard.map(lineOf)).toEqual([first, "4 b: 1@3/1 > -", ...rest, "4 b: - > 2@4/1"]);
  expect(late.heard).toEqual(live.heard);
  expect(one.heard.map(lineOf)).toEqual(ofA);
});

test("a delete at the compacted revision is delivered, or reported as compacted after a restore", () => {
  const kv = createKv();
  apply(kv, put("a", "1"));
  apply(kv, put("b", "1"));
  apply(kv, del("a"));
  apply(kv, { kind: "compact", revision: 4 });
  kv.snapshotBytes();
  const later = new Later();
  const hear = (startRevision: number): Ear => {
    const ear = new Ear();
    kv.watches(later.run).open({ key: bytesOf("a"), startRevision }, ear);
    later.finish();
    return ear;
  };
  expect(hear(4).heard.map(lineOf)).toEqual(["4 a: - > -"]);
  expect(hear(3)).toMatchObject({ compactedAt: 4, heard: [] });
  const pieces = [...kv.snapshot()];
  const restoring = kv.restore();
  for (const piece of pieces) restoring.write(piece);
  restoring.end();
  // The snapshot does not contain the delete at the compacted revision.
  expect(hear(4)).toMatchObject({ compactedAt: 5, heard: [] });
  expect(hear(5)).toMatchObject({ compactedAt: 0, heard: [] });
});

test("a synced watch receives events that were written and compacted before the next advance", () => {
  const kv = createKv();
  const watches = kv.watches(new Later().run);
  const [one, all] = [new Ear(), new Ear()];
  watches.open({ key: bytesOf("a") }, one);
  watches.open(ALL, all);
  // A node applies many commands in one turn and notifies its watches at the end.
  for (const request of [put("a", "1"), put("b", "1"), del("a"), put("b", "2")]) apply(kv, request);
  apply(kv, { kind: "compact", revision: 5 });
  for (let count = 0; count < 3000; count += 1) kv.snapshotBytes();
  watches.advance();
  expect(one.heard.map(lineOf)).toEqual(["2 a: - > 1@2/1", "4 a: 1@2/1 > -"]);
  expect(all.heard.map(({ revision }) => revision)).toEqual([2, 3, 4, 5]);
  // After delivery, the versions are pruned as usual.
  watches.advance();
  kv.snapshotBytes();
  expect(kv.stats().versionCount).toBe(1);
});

test("a watch with a future start revision receives no earlier events after a snapshot is restored", () => {
  const kv = createKv();
  const later = new Later();
  const watches = kv.watches(later.run);
  const ear = new Ear();
  watches.open({ key: bytesOf("a"), startRevision: 8 }, ear);
  const leader = createKv();
  for (let revision = 2; revision <= 5; revision += 1) apply(leader, put("a", `${revision}`));
  apply(leader, { kind: "compact", revision: 5 });
  const restoring = kv.restore();
  for (const piece of leader.snapshot()) restoring.write(piece);
  restoring.end();
  for (let revision = 6; revision <= 9; revision += 1) {
    watches.advance();
    later.finish();
    apply(kv, put("a", `${revision}`));
  }
  watches.advance();
  expect(ear.heard.map(({ revision }) => revision)).toEqual([8, 9]);
});

test("a very large revision is delivered incrementally and completely during concurrent writes", () => {
  const kv = createKv();
  const keys = Array.from({ length: 9000 }, (_, at) => `k${String(at).padStart(5, "0")}`);
  for (const key of keys) apply(kv, put(key, "1"));
  const { revision } = kv.stats();
  const later = new Later();
  const watches = kv.watches(later.run);
  const [ear, patient] = [new Ear(), new Ear()];
  const range = { key: bytesOf("k"), rangeEnd: bytesOf("l") };
  watches.open(range, ear);
  watches.open({ ...range, startRevision: revision + 3 }, patient);
  const write = (command: Command | ReturnType<typeof put>): void => {
    apply(kv, command);
    watches.advance();
  };
  write(del("k", "l"));
  expect(ear.heard).toHaveLength(0);
  let count = 0;
  for (; later.waiting.length > 0; count += 1) {
    later.draw();
    if (count < 200) write(put(`k${count}`, "after"));
  }
  expect(count).toBeGreaterThan(5);
  const after = Array.from({ length: Math.min(count, 200) }, (_, at) => `k${at}`);
  expect(ear.heard.map(({ key }) => nameOf(key))).toEqual([...keys, ...after]);
  expect(patient.heard.map(({ key }) => nameOf(key))).toEqual(after.slice(1));
});

test("a range watch catches up on a frequently written key without rescanning it for each revision", () => {
  const kv = createKv();
  const values: string[] = [];
  const write = (): void => {
    values.push(`${values.length}`);
    apply(kv, put("k", values.at(-1)!));
  };
  while (values.length < 10_000) write();
  const later = new Later();
  const watches = kv.watches(later.run);
  const ear = new Ear();
  watches.open({ key: bytesOf("k"), rangeEnd: bytesOf("l"), startRevision: 2 }, ear);
  const find = vi.spyOn(Store.prototype, "find");
  onTestFinished(() => find.mockRestore());
  while (later.waiting.length > 0) {
    later.draw();
    write();
    watches.advance();
  }
  expect(values.length).toBeGreaterThan(10_005);
  expect(ear.heard.map(({ kv: now }) => nameOf(now!.value))).toEqual(values);
  expect(find.mock.calls.length).toBeLessThan(500);
});

test("a watch that is catching up misses no events when a snapshot is restored", () => {
  const leader = createKv();
  const follower = createKv();
  const write = (command: ReturnType<typeof put>, ...machines: KvMachine[]): void => {
    for (const kv of machines) apply(kv, command);
  };
  const keys = Array.from({ length: 2000 }, (_, at) => `k${String(at).padStart(5, "0")}`);
  for (const key of keys) write(put(key, "1"), leader, follower);
  write(del("k", "l"), leader, follower);
  const { revision } = follower.stats();
  const later = new Later();
  const watches = follower.watches(later.run);
  const ear = new Ear();
  watches.open({ key: bytesOf("k"), rangeEnd: bytesOf("l"), startRevision: revision }, ear);
  later.draw();
  expect(ear.heard.length).toBeLessThan(keys.length);
  for (const key of ["k1", "k2", "k3"]) write(put(key, "after"), leader);
  const restoring = follower.restore();
  for (const piece of leader.snapshot()) restoring.write(piece);
  restoring.end();
  watches.advance();
  later.finish();
  expect(ear.heard.map(({ key }) => nameOf(key))).toEqual([...keys, "k1", "k2", "k3"]);
});

test("a synced watch receives a large revision that was compacted before the next advance", () => {
  const kv = createKv();
  for (let key = 100; key < 400; key += 1) apply(kv, put(`k${key}`, "1"));
  const later = new Later();
  const watches = kv.watches(later.run);
  const [all, one] = [new Ear(), new Ear()];
  watches.open(ALL, all);
  watches.open({ key: bytesOf("k200") }, one);
  apply(kv, del("k", "l"));
  apply(kv, put("k200", "2"));
  apply(kv, { kind: "compact", revision: kv.stats().revision });
  watches.advance();
  apply(kv, put("k200", "3"));
  watches.advance();
  later.finish();
  expect([all.compactedAt, one.compactedAt]).toEqual([0, 0]);
  expect(all.heard).toHaveLength(302);
  expect(one.heard.map(({ revision }) => revision)).toEqual([302, 303, 304]);
});
