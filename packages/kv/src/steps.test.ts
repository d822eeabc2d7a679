/** Tests of incremental reads and writes, with other operations interleaved between their steps. */
import { bytesOf, nameOf } from "@raftarium/bytes";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { encodeCommand, encodePut } from "./codec/command.ts";
import { createKv, type KvMachine } from "./state-machine.ts";
import { WorkBudget, runToCompletion, sortIndexes, type Steps } from "./steps.ts";
import { normalizeResult } from "./testing/reference-model.ts";
import { DEFAULT_LIMITS, type Command, type KeyValue, type RangeRequest } from "./types.ts";
import { Watches } from "./watch/watches.ts";

/** `pnpm test:slow` multiplies the size of these tests by ten. */
const SCALE = Number(process.env["TEST_SCALE"] ?? 1);

const KEYS = 4000;
const ALL = { key: bytesOf("k"), rangeEnd: bytesOf("l") };
const RANGE = { kind: "range", ...ALL } as const;
const nameOfKey = (at: number): string => `k${String(at).padStart(5, "0")}`;

function filled(): KvMachine {
  const machine = createKv();
  for (let at = 0; at < KEYS; at += 1) put(machine, at, `${at % 7}`);
  // Give some keys a second version.
  for (let at = 0; at < KEYS; at += 10) put(machine, at, "again");
  return machine;
}

function put(machine: KvMachine, at: number, value: string): void {
  machine.apply(encodePut(bytesOf(nameOfKey(at)), bytesOf(value)), 1);
}

function readRange(machine: KvMachine, request: RangeRequest) {
  const found = machine.range(request);
  if (!found.ok) throw new Error(found.message);
  return found.response;
}

const formatKeyValue = ({ key, value, modRevision, version }: KeyValue): string =>
  [nameOf(key), nameOf(value), modRevision, version].join();

/** Runs all steps and calls `between` after each. Returns the result and the number of steps. */
function runInterleaved<Result>(
  steps: Steps<Result>,
  between: (step: number) => void,
): [Result, number] {
  for (let count = 1; ; count += 1) {
    const step = steps.next();
    if (step.done === true) return [step.value, count];
    between(count);
  }
}

const requests: RangeRequest[] = [
  RANGE,
  { ...RANGE, limit: 3000, keysOnly: true },
  { ...RANGE, sortTarget: "value", sortOrder: "descend" },
  { ...RANGE, sortTarget: "mod", sortOrder: "descend", limit: 10 },
  { ...RANGE, revision: 3000 },
];

test.for(requests)("the incremental range %o reads the revision at which it started", (request) => {
  const machine = filled();
  const { kvs: expected, ...rest } = readRange(machine, request);
  const kvs: string[] = [];
  const [found, steps] = runInterleaved(
    machine.rangeInSteps(request, (kv) => kvs.push(formatKeyValue(kv))),
    (step) => {
      for (let at = step; at < KEYS; at += 3) put(machine, at, "new");
      machine.apply(encodeCommand({ kind: "delete-range", ...ALL }), 1);
      const { revision } = machine.stats();
      machine.apply(encodeCommand({ kind: "compact", revision }), 1);
      for (let tick = 0; tick < 100; tick += 1) machine.snapshotBytes();
    },
  );
  expect(steps).toBeGreaterThan(3);
  expect(found).toEqual({ ok: true, response: rest });
  expect(kvs).toEqual(expected.map(formatKeyValue));
});

test("a range whose response would exceed the size limit fails before the response is built", () => {
  const limits = { ...DEFAULT_LIMITS, responseBytesMax: 1000 };
  const machine = createKv({ limits });
  for (let at = 0; at < KEYS; at += 1) put(machine, at, "1");
  const message = expect.stringContaining("at most 1000 bytes") as string;
  for (const request of [RANGE, { ...RANGE, sortTarget: "value" } as const]) {
    let input = 0;
    const steps = machine.rangeInSteps(request, () => (input += 1));
    expect(runToCompletion(steps)).toEqual({ ok: false, code: "resource-exhausted", message });
    expect(input).toBeLessThan(200);
    const few = { ...request, limit: 30 };
    expect(runToCompletion(machine.rangeInSteps(few, () => undefined))).toMatchObject({ ok: true });
    const thrice = { kind: "txn", compare: [], success: [few, few, few], failure: [] } as const;
    expect(runToCompletion(machine.readTxnInSteps(thrice))).toMatchObject({
      ok: false,
      code: "resource-exhausted",
    });
  }
});

test("a descending range with a small limit returns the last keys and counts all of them", () => {
  const machine = createKv();
  // This number of keys is chosen so that the last key fills the sort buffer, which is then
  // trimmed.
  const many = 4096 + 4093;
  for (let at = 0; at < many; at += 1) put(machine, at, "1");
  const { kvs, count, more } = readRange(machine, { ...RANGE, sortOrder: "descend", limit: 3 });
  expect(kvs.map(({ key }) => nameOf(key))).toEqual([many - 1, many - 2, many - 3].map(nameOfKey));
  expect([count, more]).toEqual([many, true]);
});

const commands: Command[] = [
  { kind: "delete-range", ...ALL, prevKv: true },
  { kind: "delete-range", key: bytesOf("k00017"), rangeEnd: bytesOf("k03001") },
  {
    kind: "txn",
    compare: [{ ...ALL, target: "version", result: "greater", operand: 0 }],
    success: [
      { kind: "put", key: bytesOf("a"), value: bytesOf("1") },
      RANGE,
      { kind: "delete-range", ...ALL },
      { ...RANGE, countOnly: true },
    ],
    failure: [],
  },
];

test.for(commands)(
  "readers never see a partial result while %o is applied incrementally",
  (command) => {
    const [atOnce, inSteps] = [filled(), filled()];
    const before = readRange(inSteps, RANGE);
    const rows = inSteps.rows(20);
    const output = inSteps.applyInSteps(encodeCommand(command), 1);
    if (output === null) throw new Error("expected steps");
    const [applied, steps] = runInterleaved(output, () => {
      expect(readRange(inSteps, { ...RANGE, countOnly: true }).count).toBe(before.count);
      const { kvs } = readRange(inSteps, { ...RANGE, limit: 5 });
      expect(kvs.map(formatKeyValue)).toEqual(before.kvs.slice(0, 5).map(formatKeyValue));
      expect(inSteps.rows(20)).toEqual(rows);
      inSteps.snapshotBytes();
    });
    expect(steps).toBeGreaterThan(3);
    expect(normalizeResult(applied.result)).toEqual(
      normalizeResult(atOnce.apply(encodeCommand(command), 1).result),
    );
    expect(readRange(inSteps, { ...RANGE, revision: before.revision }).kvs).toHaveLength(KEYS);
    expect(Buffer.concat([...inSteps.snapshot()])).toEqual(Buffer.concat([...atOnce.snapshot()]));
  },
);

test("the incremental sort gives the same order as a stable synchronous sort", async () => {
  const items = fc.array(fc.nat(50), { maxLength: 3000, size: "max" });
  await fc.assert(
    fc.property(items, (input) => {
      const compare = (left: number, right: number): number => input[left]! - input[right]!;
      const expected = [...input.keys()].toSorted(compare);
      expect([...runToCompletion(sortIndexes(input.length, compare, new WorkBudget()))]).toEqual(
        expected,
      );
    }),
    { numRuns: 3 * SCALE },
  );
});

test("the hash at a revision is unaffected by later writes and compaction", () => {
  const machine = filled();
  const hashOf = (revision: number, between: (step: number) => void = () => {}) => {
    const [found] = runInterleaved(machine.hashInSteps(revision), between);
    if (!found.ok) throw new Error(found.message);
    return found.hash;
  };
  const { revision } = machine.stats();
  const before = hashOf(0, (step) => put(machine, step, "later"));
  expect(machine.stats().revision).toBeGreaterThan(revision);
  expect(hashOf(0)).not.toBe(before);
  machine.apply(encodeCommand({ kind: "compact", revision }), 1);
  for (let at = 0; at < KEYS; at += 1) machine.snapshotBytes();
  expect(hashOf(revision)).toBe(before);
  expect(() => hashOf(revision - 1)).toThrow("compacted");
});

test("a snapshot yields between chunks while it skips keys that are newer than the snapshot", () => {
  const machine = createKv();
  const before = [...machine.snapshot()];
  const chunks = machine.snapshot();
  for (let at = 0; at < KEYS; at += 1) put(machine, at, "new");
  const output = [...chunks];
  expect(output.length).toBeGreaterThan(3);
  expect(Buffer.concat(output)).toEqual(Buffer.concat(before));
});

test("revoking a lease sorts its keys over several steps, and deletes them in key order", () => {
  const machine = createKv();
  machine.apply(encodeCommand({ kind: "lease-grant", id: 1n, ttl: 60 }), 1);
  for (let at = 0; at < KEYS; at += 1) {
    const key = bytesOf(nameOfKey((at * 7) % KEYS));
    machine.apply(encodeCommand({ kind: "put", key, value: key, lease: 1n }), 1);
  }
  const deleted: string[] = [];
  const watches = new Watches(machine.store, runToCompletion);
  const add = ({ key }: { key: Uint8Array }): void => void deleted.push(nameOf(key));
  watches.open(ALL, { isFull: false, add, flush() {}, compacted() {}, synced() {} });
  const steps = machine.applyInSteps(encodeCommand({ kind: "lease-revoke", id: 1n }), 1)!;
  steps.next();
  expect(machine.stats().versionCount).toBe(KEYS);
  runToCompletion(steps);
  watches.advance();
  expect(deleted).toEqual(Array.from({ length: KEYS }, (_, at) => nameOfKey(at)));
});

test("a range deletion reports long keys intact although it rewrites their page", () => {
  const machine = createKv();
  const names = [1, 2].map((at) => nameOfKey(at).padEnd(100, "."));
  for (const name of names) machine.apply(encodePut(bytesOf(name), bytesOf("1")), 1);
  const { changes } = machine.apply(encodeCommand({ kind: "delete-range", ...ALL }), 2);
  expect(changes.map(({ key }) => nameOf(key))).toEqual(names);
});
