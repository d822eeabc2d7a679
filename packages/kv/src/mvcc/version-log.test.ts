/** Tests which buffers commands and stored values retain. */
import { bytesOf, nameOf } from "@raftarium/bytes";
import { expect, test } from "vitest";
import { encodePut } from "../codec/command.ts";
import { createKv, type KvMachine } from "../state-machine.ts";
import { apply, put, range, responseOf } from "../testing/requests.ts";
import { Store } from "./store.ts";
import type { KeyEntry } from "./version.ts";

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

test("a restored store frees the blocks of its compacted revisions", () => {
  const source = createKv();
  const keys = Array.from({ length: 100 }, (_, at) => `key ${at}`);
  for (let round = 0; round < 50; round += 1)
    for (const key of keys) apply(source, put(key, textOf(round)));
  const kv = createKv();
  const restoring = kv.restore();
  for (const chunk of source.snapshot()) restoring.write(chunk);
  restoring.end();
  compact(kv, 4901);
  expect(new Set(keys.map((key) => read(kv, key).buffer)).size).toBeLessThan(6);
});

test("a history stays readable after its first revision is pruned and its blocks are freed", () => {
  const store = new Store();
  for (let modRevision = 2; modRevision <= 300; modRevision += 1) {
    const value = bytesOf(textOf(modRevision));
    store.write("a", bytesOf("a"), { value, modRevision, createRevision: 2, version: 1, order: 0 });
  }
  const entries: KeyEntry[] = [];
  store.scan(
    "a",
    null,
    Infinity,
    (entry) => entries.push(entry) > 0,
    () => true,
  );
  const position = store.log.latest(entries[0]!, 3)!;
  const versions = store.log.between(entries[0]!, 300, 300).toReversed();
  store.revision = 300;
  store.compact(300);
  while (!store.reclaim());
  const values = versions.map((version) => nameOf(store.log.fieldsOf(version).value!));
  expect(values).toEqual([299, 300].map(textOf));
  expect(() => store.log.fieldsOf(position)).toThrow("it was pruned");
});

test("small put commands share a few buffers without overwriting each other", () => {
  const texts = Array.from({ length: 200 }, (_, at) => textOf(at));
  const commands = texts.map((text) => encodePut(bytesOf("a"), bytesOf(text)));
  expect(new Set(commands.map(({ buffer }) => buffer)).size).toBeLessThan(10);
  expect(commands.map((command) => nameOf(command.subarray(-256)))).toEqual(texts);
});
