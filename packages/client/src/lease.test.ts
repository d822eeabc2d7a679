/** Tests lease renewal and lock acquisition with fake timers. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { RaftClient } from "./client.ts";
import { holdLease, lock } from "./lease.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Returns a fake client that responds to every call after `latencyMs`. */
function clientOf(latencyMs: number): RaftClient {
  const response = { outcome: "ok", value: { ID: 1n, TTL: 2n } };
  const call = () => new Promise((done) => setTimeout(done, latencyMs, response));
  return { call } as unknown as RaftClient;
}

async function isLostAfter(speed: number): Promise<boolean> {
  const holding = holdLease(clientOf(1800), { ttlSeconds: 2, speed: () => speed });
  await vi.advanceTimersByTimeAsync(1800);
  const held = await holding;
  await vi.advanceTimersByTimeAsync(30_000);
  return held.outcome !== "ok" || held.value.lost.aborted;
}

test("a held lease measures its TTL in cluster time when the cluster is slowed down", async () => {
  expect(await isLostAfter(1)).toBe(true);
  expect(await isLostAfter(1 / 20)).toBe(false);
});

test("a lease is lost at the end of its TTL if a renewal fails just before that", async () => {
  const call = async ({ localName }: { localName: string }) =>
    localName === "renew"
      ? new Promise((done) => setTimeout(done, 1950, { outcome: "failed" }))
      : { outcome: "ok", value: { ID: 1n, TTL: 3n } };
  const held = await holdLease({ call } as unknown as RaftClient);
  await vi.advanceTimersByTimeAsync(2999);
  expect(held).toMatchObject({ value: { lost: { aborted: false } } });
  await vi.advanceTimersByTimeAsync(1);
  expect(held).toMatchObject({ value: { lost: { aborted: true } } });
});

test("a lease whose TTL is longer than the longest timer is not polled", async () => {
  const call = async () => ({ outcome: "ok", value: { ID: 1n, TTL: 10n ** 8n } });
  await holdLease({ call } as unknown as RaftClient);
  const startedMs = Date.now();
  await vi.advanceTimersToNextTimerAsync();
  expect(Date.now() - startedMs).toBe(2 ** 31 - 1);
});

test("lock fails if its lease was not renewed in time, even though its key still exists", async () => {
  const value = { ID: 1n, TTL: 2n, key: new Uint8Array(), kvs: [{ createRevision: 7n }] };
  const client = {
    call: (...[{ localName }, , , options]: Parameters<RaftClient["call"]>) =>
      new Promise((done) => {
        if (localName === "renew") setTimeout(done, options?.timeoutMs, { outcome: "unknown" });
        else setTimeout(done, localName === "lock" ? 2500 : 100, { outcome: "ok", value });
      }),
  } as unknown as RaftClient;
  const locking = lock(client, new Uint8Array(), { ttlSeconds: 2 });
  await vi.advanceTimersByTimeAsync(5000);
  expect(await locking).toMatchObject({ outcome: "failed", code: "aborted" });
});

/**
 * Returns a fake client that gives each method listed in `outcomes` that outcome. All other methods
 * succeed.
 */
function clientWith(outcomes: Record<string, string>): RaftClient {
  const value = { ID: 1n, TTL: 2n, key: new Uint8Array(), kvs: [{ createRevision: 7n }] };
  const call = async ({ localName }: { localName: string }) => ({
    outcome: outcomes[localName] ?? "ok",
    value,
  });
  return { call } as unknown as RaftClient;
}

test.each([
  ["ok", "failed"],
  ["unknown", "unknown"],
])(
  "if lock times out and revoking its lease is %s, the outcome is %s",
  async (leaseRevoke, outcome) => {
    const client = clientWith({ lock: "unknown", leaseRevoke });
    expect(await lock(client, new Uint8Array(), { timeoutMs: 1 })).toMatchObject({ outcome });
  },
);

test("a held lock reports the key and the create revision that a fenced write compares", async () => {
  const key = Uint8Array.of(1, 2);
  const value = { ID: 1n, TTL: 2n, key, kvs: [{ key, createRevision: 7n }] };
  const client = { call: async () => ({ outcome: "ok", value }) } as unknown as RaftClient;
  expect(await lock(client, Uint8Array.of(1))).toMatchObject({ value: { key, fence: 7n } });
});

test("the timeout passed to lock() does not limit how long the lock is held", async () => {
  const locked = await lock(clientWith({}), new Uint8Array(), { timeoutMs: 100 });
  await vi.advanceTimersByTimeAsync(60_000);
  expect(locked).toMatchObject({ outcome: "ok", value: { lost: { aborted: false } } });
});
