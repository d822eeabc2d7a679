/** Tests which lease a waiter uses after its Lock or Campaign request has ended with an error. */
import { createServer, type ServerHttp2Session } from "node:http2";
import { Code, ConnectError } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { Election } from "@raftarium/protocol/election";
import { KV, Lease } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { RenewalService } from "@raftarium/protocol/machine";
import { describe, expect, onTestFinished, test } from "vitest";
import { connectNodes } from "./connect.ts";
import { campaign, lock } from "./lease.ts";

const TTL = 3600n;
const FOREVER = { timeoutMs: Infinity };

/** Starts a server that ends the first wait with `loss`, and the first renewals with `renewCodes`. */
async function serve(loss: ConnectError | "disconnect", renewCodes: Code[]) {
  const calls: string[] = [];
  const sessions: ServerHttp2Session[] = [];
  let leaseCount = 0n;
  const join = ({ lease }: { lease: bigint }): object => {
    if (calls.push(`join ${lease}`) > 1) return {};
    if (loss !== "disconnect") throw loss;
    for (const session of sessions) session.destroy();
    return new Promise(() => {});
  };
  const handler = connectNodeAdapter({
    routes({ service }) {
      service(Lease, {
        leaseGrant: () => ({ ID: (leaseCount += 1n), TTL }),
        leaseRevoke({ ID }) {
          calls.push(`revoke ${ID}`);
          return {};
        },
        async *leaseKeepAlive(requests) {
          for await (const { ID } of requests) yield { ID, TTL };
        },
      });
      service(RenewalService, {
        renew({ ID }) {
          const code = renewCodes[0];
          if (code === undefined) return { ID, TTL };
          if (code !== Code.Unimplemented) renewCodes.shift();
          throw new ConnectError("no renewal", code);
        },
      });
      service(Lock, { lock: join });
      service(Election, { campaign: join });
      service(KV, { range: () => ({ kvs: [{ createRevision: 5n }] }) });
    },
  });
  const server = createServer(handler).on("session", (session) => sessions.push(session));
  const { client, close } = connectNodes([`127.0.0.1:${await listenOnLoopback(server)}`]);
  onTestFinished(() => {
    close();
    server.close();
  });
  return { client, calls };
}

describe.each([
  ["a lost connection", "disconnect"],
  ["a proxy's timeout", new ConnectError("upstream timed out", Code.Unavailable)],
  // The handler's deletion of the key may have timed out too, and can then be applied later.
  ["the handler's timeout", new ConnectError("etcdserver: request timed out", Code.Unknown)],
] as const)("after %s and an unavailable renewal", (_title, loss) => {
  test("a waiter keeps its lease if the server implements Renew", async () => {
    const { client, calls } = await serve(loss, [Code.Unavailable]);
    expect(await lock(client, "job", FOREVER)).toMatchObject({ outcome: "ok" });
    expect(calls).toEqual(["join 1", "join 1"]);
  });

  test("a waiter revokes and replaces its lease on etcd", async () => {
    const { client, calls } = await serve(loss, [Code.Unavailable, Code.Unimplemented]);
    expect(await lock(client, "job", FOREVER)).toMatchObject({ outcome: "ok" });
    expect(calls).toEqual(["join 1", "revoke 1", "join 2"]);
  });
});

test.each([
  ["etcdserver: permission denied", "permission denied"],
  ["etcdserver: user name is empty", "invalid argument"],
  ["etcdserver: request is too large", "invalid argument"],
])("a campaign that etcd rejects with '%s' fails without a retry", async (message, code) => {
  const { client, calls } = await serve(new ConnectError(message, Code.Unknown), []);
  const elected = await campaign(client, "job", "me", FOREVER);
  expect(elected).toMatchObject({ outcome: "failed", code, message });
  expect(calls).toEqual(["join 1", "revoke 1"]);
});
