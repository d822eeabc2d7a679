/** What is lost, doubled or different is seen: the judges of a run, on stores that misbehave. */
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

/** As much of a client as the judges use, over a map. */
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
    await eventually("four writes", () => writers.acknowledged.size >= 4);
    await writers.stop();
    spoil(kept);
    return writers.judge(client);
  }

  test("that are all there, each once, are well", async () => {
    expect(await judged(() => {})).toEqual([]);
  });

  test("that are missing are counted and named", async () => {
    const [first, ...rest] = (await judged((kept) => kept.delete("once-1-0"))) ?? [];
    expect(first).toMatch(/^1 of \d+ acknowledged writes are lost: once-1-0$/);
    expect(rest).toEqual([]);
  });

  test("that were carried out twice, or hold something else, are named", async () => {
    const spoil = (kept: Map<string, Kept>): void => {
      kept.set("once-1-0", { value: "value of once-1-0", version: 2n });
      kept.set("once-2-0", { value: "another", version: 1n });
    };
    expect(await judged(spoil)).toEqual([
      "once-1-0 was written once and carried out 2 times",
      "once-2-0 holds what nobody wrote there",
    ]);
  });
});

describe("the nodes' stores", () => {
  const many = (): Map<string, Kept> =>
    new Map(Array.from({ length: 1500 }, (_, n) => [`key-${n}`, { value: "v", version: 1n }]));

  test("are compared beyond the first page", async () => {
    const spoilt = many().set("key-999", { value: "w", version: 1n });
    expect(await compareStores([many(), many(), many()].map(storeOver), 9n)).toEqual([]);
    expect(await compareStores([many(), spoilt, many()].map(storeOver), 9n)).toEqual([
      "host 2 and host 1 differ at revision 9",
    ]);
  });
});
