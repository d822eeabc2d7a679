/** Tests that paginated reads stay exact with cached counts, and that a page's cost is bounded. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { bytesOf, nameOf } from "@raftarium/bytes";
import { withKnobs } from "@raftarium/knobs";
import { createKv, type KvMachine } from "../state-machine.ts";
import { runToCompletion } from "../steps.ts";
import { ReferenceModel, normalizeResult } from "../testing/reference-model.ts";
import { NO_END, apply, del, put, range, responseOf, txn } from "../testing/requests.ts";
import type { KeyCommand, Operation } from "../types.ts";
import { RangeCountCache } from "./range-counts.ts";

const SCALE = Number(process.env["TEST_SCALE"] ?? 1);
const GRANT = { kind: "lease-grant", id: 1n, ttl: 60 } as const;
const KEYS = ["a", "b", "c", "d", "e", "f", "g", "h"];
const PUT_OPTIONS = { small: {}, large: { value: new Uint8Array(2048) }, leased: { lease: 1n } };

const keyArbitrary = fc.constantFrom(...KEYS);
const stepArbitrary = fc.record({
  action: fc.constantFrom("write", "txn", "txn", "read", "compact", "restore"),
  writes: fc.uniqueArray(
    fc.oneof(
      fc
        .tuple(keyArbitrary, fc.constantFrom(...Object.values(PUT_OPTIONS)))
        .map(([key, options]) => put(key, "", options)),
      keyArbitrary.map((key) => del(key)),
    ),
    { maxLength: 3, selector: (write) => "key" in write && nameOf(write.key) },
  ),
  age: fc.nat(3),
  page: fc.record({
    rangeEnd: fc.constantFrom(NO_END, bytesOf("g")),
    limit: fc.integer({ min: 1, max: 3 }),
    minModRevision: fc.constantFrom(0, 0, 5, 10),
    sortOrder: fc.constantFrom("none", "ascend", "descend"),
    keysOnly: fc.constant(true),
  }),
});

test("pages match the reference model under writes, compaction and restores, also in txns", async () => {
  const steps = fc.array(stepArbitrary, { minLength: 10, maxLength: 20 });
  const property = fc.property(steps, (all) =>
    withKnobs({ "rangeCounts.keysMin": 1, "rangeCounts.entriesMax": 32 }, () => {
      const [machine, model] = [createKv(), new ReferenceModel()];
      const execute = (command: KeyCommand | Operation): void => {
        const expected = model.apply(command as KeyCommand);
        expect(normalizeResult(apply(machine, command))).toEqual(expected);
      };
      for (const command of [GRANT, ...KEYS.map((key) => put(key, ""))]) execute(command);
      for (const { action, writes, age, page } of all) {
        const revision = model.revision - age;
        if (action === "write") for (const write of writes) execute(write);
        if (action === "compact") execute({ kind: "compact", revision });
        if (action === "restore") restore(machine);
        if (action === "txn") {
          const reads = [range("a", page), range("c", page)];
          execute(txn({ success: [...reads, ...writes.flatMap((write) => [write, ...reads])] }));
        }
        for (const key of KEYS) {
          const request = range(key, { ...page, revision });
          expect(normalizeResult(machine.range(request))).toEqual(model.range(request));
        }
      }
    }),
  );
  await fc.assert(property, { numRuns: 30 * SCALE });
});

function restore(machine: KvMachine): void {
  const restoring = machine.restore();
  for (const chunk of machine.snapshot()) restoring.write(chunk);
  restoring.end();
}

function fill(machine: KvMachine, options: object): KvMachine {
  apply(machine, GRANT);
  for (let key = 1000; key < 2000; key += 1) apply(machine, put(String(key), "", options));
  return machine;
}

test.each(Object.entries(PUT_OPTIONS))(
  "only the first page of %s keys scans the range, although writes continue",
  (_kind, options) => {
    const machine = fill(createKv(), options);
    const page = { rangeEnd: NO_END, limit: 2, revision: machine.stats().revision };
    let next = "1";
    const isIncremental = [0, 1, 2, 3].map((at) => {
      apply(machine, del(`190${at}`));
      const steps = machine.rangeInSteps(range(next, page), ({ key }) => {
        next = `${nameOf(key)}\0`;
      });
      return withKnobs({ "steps.workUnitsPerStep": 200 }, () => [...steps].length > 0);
    });
    expect(isIncremental).toEqual([true, false, false, false]);
    expect(responseOf(machine.range(range(next, page)))).toMatchObject({ count: 992, more: true });
  },
);

test("a page that exceeds the response limit does not cache its partial count", () => {
  const limits = { requestBytesMax: 1000, txnOperationsMax: 1, responseBytesMax: 10_000 };
  const machine = fill(createKv({ limits }), {});
  const read = (limit: number) =>
    runToCompletion(machine.rangeInSteps(range("1", { rangeEnd: NO_END, limit }), () => {}));
  expect(read(900).ok).toBe(false);
  expect(read(1)).toMatchObject({ response: { count: 1000 } });
});

test("the cache evicts its oldest entry, and ignores short ranges and long keys", () => {
  const cache = new RangeCountCache();
  const counts = { a: 500, b: 600, c: 700, d: 5, ["e".repeat(5000)]: 800 };
  withKnobs({ "rangeCounts.entriesMax": 2 }, () => {
    for (const [start, count] of Object.entries(counts)) cache.set(start, null, 1, count);
  });
  const found = Object.keys(counts).map((start) => cache.get(start, null, 1));
  expect(found).toEqual([undefined, 600, 700, undefined, undefined]);
});
