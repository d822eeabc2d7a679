/**
 * Tests that the chaos checks detect lost, duplicated and divergent writes, using faulty in-memory
 * stores.
 */
import type { RaftClient } from "@raftarium/client";
import { describe, expect, test } from "vitest";
import { eventually } from "../../e2e/processes/spawn.ts";
import { compareStores } from "./stores.ts";
import { OnceWriters } from "./writers.ts";
import { bytesOf, textOf } from "./text.ts";

interface Kept {
  value: string;
  version: bigint;
}

/** Returns a fake client backed by a map, with only the methods that the checks use. */
function storeOver(kept: Map<string, Kept>): RaftClient {
  const ok = (value: object) => ({ outcome: "ok", value, endpoint: "", attempts: 1 });
  return {
    put: async ({ key, value }: { key: Uint8Array; value: Uint8Array }) => {
      const version = (kept.get(textOf(key))?.version ?? 0n) + 1n;
      kept.set(textOf(key), { value: textOf(value), version });
      return ok({});
    },
    range: async ({ key, limit }: { key: Uint8Array; limit: bigint }) => {
      const all = [...kept.keys()].filter((each) => each >= textOf(key)).toSorted();
      const kvs = all.slice(0, Number(limit)).map((each) => {
        const { value = "", version = 0n } = kept.get(each) ?? {};
        const revisions = { createRevision: 1n, modRevision: 1n };
        return { key: bytesOf(each), value: bytesOf(value), version, ...revisions };
      });
      return ok({ kvs, more: all.length > kvs.length });
    },
    call: async () => ({ outcome: "failed", code: "", message: "", endpoint: "", attempts: 1 }),
  } as unknown as RaftClient;
}

describe("acknowledged writes", () => {
  async function judged(spoil: (kept: Map<string, Kept>) => void) {
    const kept = new Map<string, Kept>();
    const client = storeOver(kept);
    const writers = new OnceWriters([client, client], client, () => {});
    await eventually("four acknowledged writes", () => writers.acknowledged.size >= 4);
    await writers.stop();
    spoil(kept);
    return writers.judge(client);
  }

  test("the write check passes if every acknowledged write was applied exactly once", async () => {
    expect(await judged(() => {})).toEqual([]);
  });

  test("the write check counts and names lost writes", async () => {
    const [first, ...rest] = (await judged((kept) => kept.delete("once-1-0"))) ?? [];
    expect(first).toMatch(/^1 of \d+ acknowledged writes are lost: once-1-0$/);
    expect(rest).toEqual([]);
  });

  test("the write check names keys that were written twice or have the wrong value", async () => {
    const spoil = (kept: Map<string, Kept>): void => {
      kept.set("once-1-0", { value: "value of once-1-0", version: 2n });
      kept.set("once-2-0", { value: "another", version: 1n });
    };
    expect(await judged(spoil)).toEqual([
      "once-1-0 was written once but applied 2 times",
      "once-2-0 has a value that was never written",
    ]);
  });
});

describe("compareStores", () => {
  const many = (): Map<string, Kept> =>
    new Map(Array.from({ length: 1500 }, (_, n) => [`key-${n}`, { value: "v", version: 1n }]));

  test("compareStores finds a difference beyond the first page of keys", async () => {
    const spoilt = many().set("key-999", { value: "w", version: 1n });
    expect(await compareStores([many(), many(), many()].map(storeOver), 9n)).toEqual([]);
    expect(await compareStores([many(), spoilt, many()].map(storeOver), 9n)).toEqual([
      "host 2 and host 1 differ at revision 9",
    ]);
  });
});
