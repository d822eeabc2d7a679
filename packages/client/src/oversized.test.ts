/** Tests the outcome of a write that exceeds a size limit of grpc-go. */
import { Code, ConnectError, createRouterTransport } from "@connectrpc/connect";
import { KV } from "@raftarium/protocol/etcd";
import { expect, test } from "vitest";
import { createRaftClient } from "./client.ts";

test.each([
  ["request", "failed", 105],
  ["response", "unknown", 500],
])("a put whose %s is too large for a proxy counts as %s", async (_title, outcome, bytes) => {
  const text = `grpc: received message larger than max (${bytes} vs. 64)`;
  const put = () => Promise.reject(new ConnectError(text, Code.ResourceExhausted));
  const transport = createRouterTransport(({ service }) => service(KV, { put }));
  const client = createRaftClient({ endpoints: [{ name: "a", transport }] });
  const result = await client.put({ key: "k", value: new Uint8Array(100) });
  expect(result).toMatchObject({ outcome, attempts: 1 });
});
