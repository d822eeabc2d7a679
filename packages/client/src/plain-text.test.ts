/** Tests which endpoints may receive credentials without TLS. */
import dns from "node:dns";
import { createServer, type Http2ServerResponse } from "node:http2";
import { listenOnLoopback, refuseConnections } from "@raftarium/grpc/testing/servers";
import { Auth } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test, vi } from "vitest";
import type { RaftClient } from "./client.ts";
import { connectNodes } from "./connect.ts";

const user = { name: "ann", password: "secret" };

test.each([{ user }, { token: "a.b.c" }])("%j needs TLS, loopback or http://", (options) => {
  using _connect = refuseConnections();
  for (const address of ["192.0.2.1:1", "[2001:db8::1]:1", "127.0.0.1.invalid:1"]) {
    expect(() => connectNodes(["127.0.0.1:1", address], options)).toThrow(`http://${address}`);
    connectNodes([address], { ...options, tls: {} }).close();
    connectNodes([`http://${address}`, `https://${address}`], options).close();
  }
  connectNodes(["127.0.0.2:1", "LocalHost:1", "[::1]:1"], options).close();
});

test("a call with a password or a token of its own is sent only with http://", async () => {
  const onRequest = vi.fn((_request: unknown, response: Http2ServerResponse) =>
    response.writeHead(404).end(),
  );
  const server = createServer(onRequest);
  onTestFinished(() => void server.close());
  const address = `pi1.invalid:${await listenOnLoopback(server)}`;
  using _lookup = vi.spyOn(dns, "lookup").mockImplementation((...parameters: unknown[]) => {
    process.nextTick(parameters.at(-1) as () => void, null, [{ address: "127.0.0.1", family: 4 }]);
  });
  const connect = (endpoint: string): RaftClient => {
    const { client, close } = connectNodes([endpoint]);
    onTestFinished(close);
    return client;
  };
  const client = connect(address);
  const refused = { outcome: "failed", message: expect.stringContaining("expected TLS") };
  expect(await client.call(Auth.method.userAdd, user)).toMatchObject(refused);
  const hashed = { name: "alice", hashedPassword: "hash" };
  expect(await client.call(Auth.method.userAdd, hashed)).toMatchObject(refused);
  for (const name of ["token", "authorization"])
    expect(await client.put({ key: "a" }, { headers: { [name]: "a.b.c" } })).toMatchObject(refused);
  expect(onRequest).not.toHaveBeenCalled();
  await connect(`http://${address}`).call(Auth.method.userAdd, user);
  expect(onRequest).toHaveBeenCalled();
});
