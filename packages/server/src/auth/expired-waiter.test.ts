/** Tests the cleanup of a waiting call whose token has expired. */
import { callUnary } from "@raftarium/grpc";
import { bytesOf } from "@raftarium/kv";
import { Election } from "@raftarium/protocol/election";
import { KV, Lease } from "@raftarium/protocol/etcd";
import { NODE_LOOP } from "@raftarium/system/event-loop";
import { expect, onTestFinished, test, vi } from "vitest";
import { ROOT_LOGIN, serveWithAuth, withToken } from "../testing/auth.ts";

test("a canceled Campaign leaves its queue after the early expiry of its token", async () => {
  await using node = await serveWithAuth();
  const { client } = node;
  let asRoot = await withToken(node, ROOT_LOGIN);
  const queue = { key: bytesOf("e/"), rangeEnd: bytesOf("e0") };
  const countKeys = async () => (await callUnary(client, KV.method.range, queue, asRoot)).count;
  async function campaign(lease: bigint, signal = new AbortController().signal) {
    await callUnary(client, Lease.method.leaseGrant, { ID: lease, TTL: 600n }, asRoot);
    const request = { name: bytesOf("e"), lease };
    return callUnary(client, Election.method.campaign, request, { ...asRoot, signal });
  }
  await campaign(1n);
  const waiter = new AbortController();
  campaign(2n, waiter.signal).catch(() => {});
  await expect.poll(countKeys).toBe(2n);

  const expiryMs = Date.now() + 1;
  const clock = vi.spyOn(NODE_LOOP, "wallMs").mockReturnValue(expiryMs);
  onTestFinished(() => clock.mockRestore());
  node.services.expireTokens(expiryMs);
  await expect(countKeys()).rejects.toThrow("invalid auth token");
  asRoot = await withToken(node, ROOT_LOGIN);
  waiter.abort();
  await expect.poll(countKeys).toBe(1n);
});
