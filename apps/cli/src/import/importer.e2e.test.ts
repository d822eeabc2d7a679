/** Tests an import into a non-empty target, and with outages that outlast a lease's TTL. */
import { Code, ConnectError, createRouterTransport } from "@connectrpc/connect";
import { createRaftClient } from "@raftarium/client";
import { KV, Lease, Watch } from "@raftarium/protocol/etcd";
import { once } from "node:events";
import { expect, test, vi } from "vitest";
import { Importer } from "./importer.ts";
import { RemoteStore } from "./remote-store.ts";

const LEASE = 7n;

/** An in-memory store without history. Its leases expire only when a test calls `expire()`. */
class FakeStore {
  readonly leases = new Set<bigint>();
  /** Maps each key, which is a single byte, to its lease id. */
  readonly keys = new Map<number, bigint>();
  renewalCount = 0;
  /** A test hook that runs before each page is read, except for the first page. */
  beforeLaterPage = async (): Promise<void> => {};
  /** A test hook that runs before a lease is granted. */
  beforeGrant = async (): Promise<void> => {};
  listLeases = (): bigint[] => [...this.leases];

  expire(): void {
    this.leases.delete(LEASE);
    for (const [key, lease] of this.keys) if (lease === LEASE) this.keys.delete(key);
  }

  connect(): RemoteStore {
    const transport = createRouterTransport(({ service }) => {
      service(KV, {
        range: async ({ key, rangeEnd, limit, countOnly }) => {
          if (key.length > 1) await this.beforeLaterPage();
          const kvs = [...this.keys]
            .map(([byte, lease]) => ({ key: Uint8Array.of(byte), lease }))
            .filter((kv) => Buffer.compare(kv.key, key) >= 0)
            .filter((kv) => rangeEnd.length === 1 || Buffer.compare(kv.key, rangeEnd) < 0)
            .toSorted((a, b) => Buffer.compare(a.key, b.key));
          const page = countOnly ? [] : kvs.slice(0, Number(limit));
          const count = BigInt(kvs.length);
          return { header: { revision: 2n }, kvs: page, more: page.length < kvs.length, count };
        },
        txn: ({ success }) => {
          for (const { request } of success) {
            if (request.case === "requestDeleteRange") this.keys.delete(request.value.key[0]!);
            if (request.case !== "requestPut") continue;
            const { key, lease } = request.value;
            if (lease !== 0n && !this.leases.has(lease)) {
              throw new ConnectError("etcdserver: requested lease not found", Code.NotFound);
            }
            this.keys.set(key[0]!, lease);
          }
          return {};
        },
      });
      const renew = (ID: bigint) => {
        this.renewalCount += 1;
        return { ID, TTL: this.leases.has(ID) ? 2n : 0n };
      };
      service(Lease, {
        leaseGrant: async ({ ID }) => {
          await this.beforeGrant();
          this.leases.add(ID);
          return {};
        },
        leaseRevoke: () => (this.expire(), {}),
        leaseLeases: () => ({ leases: this.listLeases().map((ID) => ({ ID })) }),
        leaseTimeToLive: ({ ID }) => ({ TTL: this.leases.has(ID) ? 2n : -1n, grantedTTL: 2n }),
        async *leaseKeepAlive(requests) {
          for await (const { ID } of requests) yield renew(ID);
        },
      });
      service(Watch, {
        async *watch(_requests, { signal }) {
          yield { created: true };
          if (!signal.aborted) await once(signal, "abort");
        },
      });
    });
    return new RemoteStore(
      ["fake"],
      createRaftClient({ endpoints: [{ name: "fake", transport }] }),
      () => {},
    );
  }
}

/** Creates an empty target and a source with two pages of keys that share one lease. */
function setUp() {
  const [source, target] = [new FakeStore(), new FakeStore()];
  source.leases.add(LEASE);
  for (let key = 1; key <= 150; key += 1) source.keys.set(key, LEASE);
  const onResync = vi.fn();
  const listener = { onCompareStart() {}, onCompareProgress() {}, onCaughtUp() {}, onResync };
  const run = (stop = AbortSignal.abort()) =>
    new Importer(source.connect(), target.connect(), listener).run(stop);
  return { source, target, onResync, run };
}

test("leases at the target are renewed while the source does not respond", async () => {
  const { source, target, run } = setUp();
  let renewalsDuringOutage = 0;
  source.beforeLaterPage = async () => {
    const before = target.renewalCount;
    await vi.waitUntil(() => target.renewalCount > before, 30_000);
    renewalsDuringOutage = target.renewalCount - before;
  };
  expect(await run()).toMatchObject({ keyCount: 150, leaseCount: 1 });
  expect(renewalsDuringOutage).toBeGreaterThan(0);
});

test("a lease that expires at the target is granted again, and its keys are copied again", async () => {
  const { source, target, onResync, run } = setUp();
  source.beforeLaterPage = vi
    .fn(async () => {})
    .mockImplementationOnce(async () => target.expire());
  await run();
  expect(target.keys).toEqual(source.keys);
  expect(onResync).toHaveBeenCalled();
});

test("a lease is not revoked because a lagging member of the source does not list it", async () => {
  const { source, target, onResync, run } = setUp();
  const stop = new AbortController();
  source.listLeases = () => {
    if (target.keys.size > 0) stop.abort();
    return [];
  };
  await run(stop.signal);
  expect(target.keys).toEqual(source.keys);
  expect(onResync).not.toHaveBeenCalled();
});

test("a lease is granted without waiting for the grant of another", async () => {
  const { source, target, run } = setUp();
  for (let id = 100n; id < 110n; id += 1n) source.leases.add(id);
  const release = new AbortController();
  let grantCount = 0;
  target.beforeGrant = async () => {
    grantCount += 1;
    if (!release.signal.aborted) await once(release.signal, "abort");
  };
  const imported = run();
  await expect.poll(() => grantCount).toBe(source.leases.size);
  release.abort();
  await imported;
  expect(target.leases).toEqual(source.leases);
});

test("an outage that fails several requests is reported once", async () => {
  const { client } = new FakeStore().connect();
  const failure = {
    outcome: "failed",
    code: "unavailable",
    message: "down",
    endpoint: "fake",
    attempts: 1,
  } as const;
  vi.spyOn(client, "call").mockResolvedValueOnce(failure).mockResolvedValueOnce(failure);
  const log: string[] = [];
  const store = new RemoteStore(["fake"], client, (text) => log.push(text));
  await Promise.all([store.grant(1n, 2n), store.grant(2n, 2n)]);
  expect(log).toEqual(["waiting for fake: down", "fake is available again"]);
});

test("the result counts the target's keys that were deleted, but not those that were overwritten", async () => {
  const { source, target, run } = setUp();
  for (const key of [1, 200, 201]) target.keys.set(key, 0n);
  expect(await run()).toMatchObject({ keyCount: 150, deletedCount: 2 });
  expect(target.keys).toEqual(source.keys);
});
