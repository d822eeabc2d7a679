/** Tests that compare the events that watches receive with the changes that the store reports. */
import { bytesOf, nameOf } from "@raftarium/bytes";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { KvEvent } from "./events.ts";
import { encodeCommand } from "../codec/command.ts";
import { createKv, type KvChange, type KvMachine } from "../state-machine.ts";
import type { Steps } from "../steps.ts";
import { commandArbitrary, keyArbitrary } from "../testing/arbitrary.ts";
import { WHOLE_STORE_RANGE, apply, del, put, txn } from "../testing/requests.ts";
import type { Command, KeyValue } from "../types.ts";
import type { Watch, WatchListener, WatchRequest } from "./watcher.ts";
import { Watches } from "./watches.ts";

/** `pnpm test:slow` multiplies the size of these tests by ten. */
const SCALE = Number(process.env["TEST_SCALE"] ?? 1);

/** A scheduler that queues incremental tasks until the test runs them. */
class ManualScheduler {
  readonly waiting: Steps<void>[] = [];
  readonly run = (steps: Steps<void>): void => {
    this.waiting.push(steps);
  };

  step(): void {
    const steps = this.waiting.shift();
    if (steps?.next().done === false) this.waiting.push(steps);
  }

  finish(): void {
    while (this.waiting.length > 0) this.step();
  }
}

class RecordingListener implements WatchListener {
  isFull = false;
  readonly events: KvEvent[] = [];
  compactedAt = 0;
  isSynced = false;
  #flushed = 0;

  add(event: KvEvent): void {
    // The events of a revision arrive in one batch, and no revision is repeated.
    expect(event.revision).toBeGreaterThan(this.#flushed);
    expect(event.revision).toBeGreaterThanOrEqual(this.events.at(-1)?.revision ?? 0);
    this.events.push({ ...event, key: event.key.slice() });
  }

  flush(): void {
    this.#flushed = this.events.at(-1)?.revision ?? 0;
  }

  compacted(revision: number): void {
    this.compactedAt = revision;
  }

  synced(): void {
    this.isSynced = true;
  }
}

const formatKeyValue = (kv: KeyValue | null): string =>
  kv === null ? "-" : `${nameOf(kv.value)}@${kv.modRevision}/${kv.version}`;
const formatEvent = ({ revision, key, kv, prevKv }: KvEvent): string =>
  `${revision} ${nameOf(key)}: ${formatKeyValue(prevKv)} > ${formatKeyValue(kv)}`;

function rowsOf(kv: KvMachine): Map<string, KeyValue> {
  const found = kv.range({ kind: "range", ...WHOLE_STORE_RANGE });
  if (!found.ok) throw new Error(found.message);
  return new Map(found.response.kvs.map((row) => [nameOf(row.key), row]));
}

/**
 * Returns the expected events of a command, from the store's change list and independently computed
 * versions.
 */
function expectedEvents(
  before: Map<string, KeyValue>,
  changes: readonly KvChange[],
  revision: number,
) {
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
    return { name, line: formatEvent({ key, revision, order: 0, kv, prevKv }) };
  });
}

/** Sorts events by key with a stable sort, because a range delete lists its keys in any order. */
function byKey(lines: readonly string[]): string[] {
  const keyOf = (line: string): string => line.split(":")[0]!;
  return lines.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : keyOf(a) > keyOf(b) ? 1 : 0));
}

interface OpenedWatch {
  readonly listener: RecordingListener;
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

test("every watch receives each revision once, complete and in order, or is told that it was compacted", async () => {
  await fc.assert(
    fc.property(fc.array(stepArbitrary, { maxLength: 60, size: "max" }), (steps) => {
      const kv = createKv();
      const scheduler = new ManualScheduler();
      const watches: Watches = new Watches(kv.store, scheduler.run);
      const opened: OpenedWatch[] = [];
      const lines = new Map<number, { name: string; line: string }[]>();
      const applyCommand = (command: Command): void => {
        const before = rowsOf(kv);
        const { revision } = kv.stats();
        const { changes } = kv.apply(encodeCommand(command), 1);
        if (kv.stats().revision > revision)
          lines.set(revision + 1, expectedEvents(before, changes, revision + 1));
        watches.advance();
      };
      for (const step of steps) {
        if (step.do === "apply") applyCommand(step.command);
        else if (step.do === "step") scheduler.step();
        else if (step.do === "open") {
          const listener = new RecordingListener();
          const from = step.startRevision || kv.stats().revision + 1;
          opened.push({ listener, watch: watches.open(step, listener), request: step, from });
        } else if (step.do === "block") {
          const { listener } = opened[step.which] ?? {};
          if (listener === undefined) continue;
          listener.isFull = !listener.isFull;
          if (!listener.isFull) watches.resume(listener);
        } else {
          const chunks = [...kv.snapshot()];
          const restoring = kv.restore();
          for (const chunk of chunks) restoring.write(chunk);
          restoring.end();
        }
      }
      for (const { listener } of opened) {
        listener.isFull = false;
        watches.resume(listener);
      }
      scheduler.finish();
      const { revision: newest, compactedRevision } = kv.stats();
      for (const { listener, watch, request, from } of opened) {
        const isOne = request.rangeEnd?.length === 0;
        const start = nameOf(request.key);
        const isWanted = (name: string): boolean => (isOne ? name === start : name >= start);
        const until = listener.compactedAt > 0 ? (listener.events.at(-1)?.revision ?? 0) : newest;
        expect(listener.events.every(({ revision }) => revision >= from && revision <= until)).toBe(
          true,
        );
        for (let revision = from; revision <= until; revision += 1) {
          const all = (lines.get(revision) ?? []).filter(({ name }) => isWanted(name));
          const expected = all.map(({ line }) => line);
          const found = listener.events
            .filter((event) => event.revision === revision)
            .map(formatEvent);
          // Previous values from before the compacted revision may have been pruned.
          const bare = (line: string): string => line.replace(/: .* > /, ": ");
          const isOld = revision <= compactedRevision + 1;
          expect(byKey(isOld ? found.map(bare) : found)).toEqual(
            byKey(isOld ? expected.map(bare) : expected),
          );
        }
        if (listener.compactedAt === 0) expect(watch.isSynced).toBe(true);
        else expect(listener.compactedAt).toBeLessThanOrEqual(compactedRevision + 1);
      }
    }),
    { numRuns: 30 * SCALE },
  );
});

test("a txn's events follow its operation order, and a range delete's events follow key order", () => {
  const kv = createKv();
  for (const key of ["a", "b", "c", "d", "z"]) apply(kv, put(key, "1"));
  // Give one key a second version.
  apply(kv, put("b", "2"));
  const scheduler = new ManualScheduler();
  const watches = new Watches(kv.store, scheduler.run);
  const [live, late] = [new RecordingListener(), new RecordingListener()];
  watches.open(WHOLE_STORE_RANGE, live);
  apply(kv, txn({ success: [put("z", "2"), del("a", "d"), put("m", "1")] }));
  watches.advance();
  watches.open({ ...WHOLE_STORE_RANGE, startRevision: 8 }, late);
  scheduler.finish();
  const expected = ["8 z: 1@6/1 > 2@8/2", "8 a: 1@2/1 > -", "8 b: 2@7/2 > -", "8 c: 1@4/1 > -"];
  expect(live.events.map(formatEvent)).toEqual([...expected, "8 m: - > 1@8/1"]);
  expect(late.events).toEqual(live.events);
});

test("a delete and a put of one key in one revision arrive in order on live, late and single-key watches", () => {
  const kv = createKv();
  apply(kv, put("a", "1"));
  apply(kv, put("b", "1"));
  const scheduler = new ManualScheduler();
  const watches = new Watches(kv.store, scheduler.run);
  const [live, late, one] = [
    new RecordingListener(),
    new RecordingListener(),
    new RecordingListener(),
  ];
  watches.open(WHOLE_STORE_RANGE, live);
  const long = "2".repeat(300_000);
  const fromA = {
    kind: "delete-range",
    key: bytesOf("a"),
    rangeEnd: WHOLE_STORE_RANGE.rangeEnd,
  } as const;
  apply(kv, txn({ success: [fromA, put("a", long), fromA, put("b", "2")] }));
  watches.advance();
  watches.open({ ...WHOLE_STORE_RANGE, startRevision: 4 }, late);
  watches.open({ key: bytesOf("a"), startRevision: 4 }, one);
  scheduler.finish();
  const ofA = ["4 a: 1@2/1 > -", `4 a: - > ${long}@4/1`, "4 a: 1@2/1 > -"];
  const [first, ...rest] = ofA;
  expect(live.events.map(formatEvent)).toEqual([
    first,
    "4 b: 1@3/1 > -",
    ...rest,
    "4 b: - > 2@4/1",
  ]);
  expect(late.events).toEqual(live.events);
  expect(one.events.map(formatEvent)).toEqual(ofA);
});

test("a delete at the compacted revision is delivered, or reported as compacted after a restore", () => {
  const kv = createKv();
  apply(kv, put("a", "1"));
  apply(kv, put("b", "1"));
  apply(kv, del("a"));
  apply(kv, { kind: "compact", revision: 4 });
  kv.snapshotBytes();
  const scheduler = new ManualScheduler();
  const watchFrom = (startRevision: number): RecordingListener => {
    const listener = new RecordingListener();
    new Watches(kv.store, scheduler.run).open({ key: bytesOf("a"), startRevision }, listener);
    scheduler.finish();
    return listener;
  };
  expect(watchFrom(4).events.map(formatEvent)).toEqual(["4 a: - > -"]);
  expect(watchFrom(3)).toMatchObject({ compactedAt: 4, events: [] });
  const chunks = [...kv.snapshot()];
  const restoring = kv.restore();
  for (const chunk of chunks) restoring.write(chunk);
  restoring.end();
  // The snapshot does not contain the delete at the compacted revision.
  expect(watchFrom(4)).toMatchObject({ compactedAt: 5, events: [] });
  expect(watchFrom(5)).toMatchObject({ compactedAt: 0, events: [] });
});

test("a delete at the compacted revision keeps its position among that revision's events", () => {
  const kv = createKv();
  apply(kv, put("a", "1"));
  apply(kv, { kind: "txn", compare: [], success: [put("b", "1"), del("a")], failure: [] });
  apply(kv, { kind: "compact", revision: 3 });
  kv.snapshotBytes();
  const scheduler = new ManualScheduler();
  const listener = new RecordingListener();
  const request = { key: bytesOf("a"), rangeEnd: bytesOf("c"), startRevision: 3 };
  new Watches(kv.store, scheduler.run).open(request, listener);
  scheduler.finish();
  expect(listener.events.map(formatEvent)).toEqual(["3 b: - > 1@3/1", "3 a: - > -"]);
});

test("a synced watch receives events that were written and compacted before the next advance", () => {
  const kv = createKv();
  const watches = new Watches(kv.store, new ManualScheduler().run);
  const [one, all] = [new RecordingListener(), new RecordingListener()];
  watches.open({ key: bytesOf("a") }, one);
  watches.open(WHOLE_STORE_RANGE, all);
  // A node applies many commands in one turn and notifies its watches at the end.
  for (const request of [put("a", "1"), put("b", "1"), del("a"), put("b", "2")]) apply(kv, request);
  apply(kv, { kind: "compact", revision: 5 });
  for (let count = 0; count < 3000; count += 1) kv.snapshotBytes();
  watches.advance();
  expect(one.events.map(formatEvent)).toEqual(["2 a: - > 1@2/1", "4 a: 1@2/1 > -"]);
  expect(all.events.map(({ revision }) => revision)).toEqual([2, 3, 4, 5]);
  // After delivery, the versions are pruned as usual.
  watches.advance();
  kv.snapshotBytes();
  expect(kv.stats().versionCount).toBe(1);
});

test("a watch with a future start revision receives no earlier events after a snapshot is restored", () => {
  const kv = createKv();
  const scheduler = new ManualScheduler();
  const watches = new Watches(kv.store, scheduler.run);
  const listener = new RecordingListener();
  watches.open({ key: bytesOf("a"), startRevision: 8 }, listener);
  const leader = createKv();
  for (let revision = 2; revision <= 5; revision += 1) apply(leader, put("a", `${revision}`));
  apply(leader, { kind: "compact", revision: 5 });
  const restoring = kv.restore();
  for (const chunk of leader.snapshot()) restoring.write(chunk);
  restoring.end();
  for (let revision = 6; revision <= 9; revision += 1) {
    watches.advance();
    scheduler.finish();
    apply(kv, put("a", `${revision}`));
  }
  watches.advance();
  expect(listener.events.map(({ revision }) => revision)).toEqual([8, 9]);
});

test("a very large revision is delivered incrementally and completely during concurrent writes", () => {
  const kv = createKv();
  const keys = Array.from({ length: 9000 }, (_, at) => `k${String(at).padStart(5, "0")}`);
  for (const key of keys) apply(kv, put(key, "1"));
  const { revision } = kv.stats();
  const scheduler = new ManualScheduler();
  const watches = new Watches(kv.store, scheduler.run);
  const [listener, future] = [new RecordingListener(), new RecordingListener()];
  const range = { key: bytesOf("k"), rangeEnd: bytesOf("l") };
  watches.open(range, listener);
  watches.open({ ...range, startRevision: revision + 3 }, future);
  const write = (command: Command | ReturnType<typeof put>): void => {
    apply(kv, command);
    watches.advance();
  };
  write(del("k", "l"));
  expect(listener.events).toHaveLength(0);
  let count = 0;
  for (; scheduler.waiting.length > 0; count += 1) {
    scheduler.step();
    if (count < 200) write(put(`k${count}`, "after"));
  }
  expect(count).toBeGreaterThan(5);
  const after = Array.from({ length: Math.min(count, 200) }, (_, at) => `k${at}`);
  expect(listener.events.map(({ key }) => nameOf(key))).toEqual([...keys, ...after]);
  expect(future.events.map(({ key }) => nameOf(key))).toEqual(after.slice(1));
});

test("a range watch catches up on a key that is written between its steps", () => {
  const kv = createKv();
  const values: string[] = [];
  const write = (): void => {
    values.push(`${values.length}`);
    apply(kv, put("k", values.at(-1)!));
  };
  while (values.length < 10_000) write();
  const scheduler = new ManualScheduler();
  const watches = new Watches(kv.store, scheduler.run);
  const listener = new RecordingListener();
  watches.open({ key: bytesOf("k"), rangeEnd: bytesOf("l"), startRevision: 2 }, listener);
  while (scheduler.waiting.length > 0) {
    scheduler.step();
    write();
    watches.advance();
  }
  expect(values.length).toBeGreaterThan(10_005);
  expect(listener.events.map(({ kv: now }) => nameOf(now!.value))).toEqual(values);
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
  const scheduler = new ManualScheduler();
  const watches = new Watches(follower.store, scheduler.run);
  const listener = new RecordingListener();
  watches.open({ key: bytesOf("k"), rangeEnd: bytesOf("l"), startRevision: revision }, listener);
  scheduler.step();
  expect(listener.events.length).toBeLessThan(keys.length);
  for (const key of ["k1", "k2", "k3"]) write(put(key, "after"), leader);
  const restoring = follower.restore();
  for (const chunk of leader.snapshot()) restoring.write(chunk);
  restoring.end();
  watches.advance();
  scheduler.finish();
  expect(listener.events.map(({ key }) => nameOf(key))).toEqual([...keys, "k1", "k2", "k3"]);
});

test("a synced watch receives a large revision that was compacted before the next advance", () => {
  const kv = createKv();
  for (let key = 100; key < 400; key += 1) apply(kv, put(`k${key}`, "1"));
  const scheduler = new ManualScheduler();
  const watches = new Watches(kv.store, scheduler.run);
  const [all, one] = [new RecordingListener(), new RecordingListener()];
  watches.open(WHOLE_STORE_RANGE, all);
  watches.open({ key: bytesOf("k200") }, one);
  apply(kv, del("k", "l"));
  apply(kv, put("k200", "2"));
  apply(kv, { kind: "compact", revision: kv.stats().revision });
  watches.advance();
  apply(kv, put("k200", "3"));
  watches.advance();
  scheduler.finish();
  expect([all.compactedAt, one.compactedAt]).toEqual([0, 0]);
  expect(all.events).toHaveLength(302);
  expect(one.events.map(({ revision }) => revision)).toEqual([302, 303, 304]);
});
