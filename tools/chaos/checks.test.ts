/**
 * Tests that the chaos checks detect lost, duplicated and divergent writes, using faulty in-memory
 * stores.
 */
import type { RaftClient } from "@raftarium/client";
import { describe, expect, test } from "vitest";
import { eventually } from "../../test/e2e/processes/spawn.ts";
import { compareStores } from "./stores.ts";
import { UniqueWriteWorkload } from "./unique-write-workload.ts";
import { bytesOf, textOf } from "./text.ts";

interface StoredValue {
  value: string;
  version: bigint;
}

/** Returns a fake client backed by a map, with only the methods that the checks use. */
function fakeClient(store: Map<string, StoredValue>): RaftClient {
  const ok = (value: object) => ({ outcome: "ok", value, endpoint: "", attempts: 1 });
  return {
    put: async ({ key, value }: { key: Uint8Array; value: Uint8Array }) => {
      const version = (store.get(textOf(key))?.version ?? 0n) + 1n;
      store.set(textOf(key), { value: textOf(value), version });
      return ok({});
    },
    range: async ({ key, limit }: { key: Uint8Array; limit: bigint }) => {
      const all = [...store.keys()].filter((each) => each >= textOf(key)).toSorted();
      const kvs = all.slice(0, Number(limit)).map((each) => {
        const { value = "", version = 0n } = store.get(each) ?? {};
        const revisions = { createRevision: 1n, modRevision: 1n };
        return { key: bytesOf(each), value: bytesOf(value), version, ...revisions };
      });
      return ok({ kvs, more: all.length > kvs.length });
    },
    call: async () => ({ outcome: "failed", code: "", message: "", endpoint: "", attempts: 1 }),
  } as unknown as RaftClient;
}

describe("acknowledged writes", () => {
  async function checkAfter(
    corrupt: (store: Map<string, StoredValue>) => void,
    userOutcome = "ok",
  ) {
    const store = new Map<string, StoredValue>();
    const client = fakeClient(store);
    const put: RaftClient["put"] = async (request) =>
      ({ ...(await client.put(request)), outcome: userOutcome }) as never;
    const cluster = { clients: [client, client], anyNode: client, userClient: { ...client, put } };
    const writers = new UniqueWriteWorkload(cluster, () => {});
    await eventually("four acknowledged writes", () => writers.acknowledged.size >= 4);
    await writers.stop();
    corrupt(store);
    return writers.check(client);
  }

  test("the write check passes if every acknowledged write was applied exactly once", async () => {
    expect(await checkAfter(() => {})).toEqual([]);
  });

  test("the write check names a failed write that is in the store, but no unknown one", async () => {
    expect(await checkAfter(() => {}, "failed")).toContain(
      "once-user-0 was reported as failed but applied",
    );
    expect(await checkAfter(() => {}, "unknown")).toEqual([]);
  });

  test("the write check counts and names lost writes", async () => {
    const [first, ...rest] = (await checkAfter((store) => store.delete("once-1-0"))) ?? [];
    expect(first).toMatch(/^1 of \d+ acknowledged writes are lost: once-1-0$/);
    expect(rest).toEqual([]);
  });

  test("the write check names keys that were written twice or have the wrong value", async () => {
    const corrupt = (store: Map<string, StoredValue>): void => {
      store.set("once-1-0", { value: "value of once-1-0", version: 2n });
      store.set("once-2-0", { value: "another", version: 1n });
    };
    expect(await checkAfter(corrupt)).toEqual([
      "once-1-0 was written once but applied 2 times",
      "once-2-0 has a value that was never written",
    ]);
  });
});

describe("compareStores", () => {
  const many = (): Map<string, StoredValue> =>
    new Map(Array.from({ length: 1500 }, (_, n) => [`key-${n}`, { value: "v", version: 1n }]));

  test("compareStores finds a difference beyond the first page of keys", async () => {
    const corrupted = many().set("key-999", { value: "w", version: 1n });
    expect(await compareStores([many(), many(), many()].map(fakeClient), 9n)).toEqual([]);
    expect(await compareStores([many(), corrupted, many()].map(fakeClient), 9n)).toEqual([
      "host 2 and host 1 differ at revision 9",
    ]);
  });
});
