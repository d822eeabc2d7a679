/** Tests which buffers the values in the store retain. */
import { nameOf } from "@raftarium/bytes";
import { expect, test } from "vitest";
import { createKv, type KvMachine } from "../state-machine.ts";
import { apply, put, range, responseOf } from "../testing/requests.ts";

const textOf = (label: number | string): string => String(label).padEnd(256, ".");

function read(kv: KvMachine, key: string, revision = 0): Uint8Array {
  return responseOf(kv.range(range(key, { revision }))).kvs[0]!.value;
}

function compact(kv: KvMachine, revision: number): void {
  apply(kv, { kind: "compact", revision });
  while (!kv.reclaim());
}

test("a long history shares a few buffers, and values that were read survive its compaction", () => {
  const kv = createKv();
  const revisions = Array.from({ length: 1000 }, (_, at) => at + 2);
  for (const revision of revisions) apply(kv, put("hot", textOf(revision)));
  const values = revisions.map((revision) => read(kv, "hot", revision));
  expect(new Set(values.map(({ buffer }) => buffer)).size).toBeLessThan(10);
  compact(kv, 1001);
  for (const revision of revisions) apply(kv, put("hot", textOf(-revision)));
  expect(values.map((value) => nameOf(value))).toEqual(revisions.map(textOf));
});

test.each(["current", "replaced"])(
  "a %s value that survives a compaction leaves its block",
  (key) => {
    const kv = createKv();
    apply(kv, { kind: "lease-grant", id: 7n, ttl: 10 });
    for (const name of ["other", "current", "replaced"])
      apply(kv, put(name, textOf(name), { lease: 7n }));
    apply(kv, put("replaced", "later"));
    compact(kv, 4);
    const value = read(kv, key, 4);
    expect(nameOf(value)).toBe(textOf(key));
    expect(value.buffer.byteLength).toBe(value.length);
  },
);
