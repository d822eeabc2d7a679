/** Ends a proxied call in each possible way, and checks what the proxy tells its client. */
import { createServer } from "node:http";
import { ConnectError, createClient } from "@connectrpc/connect";
import { connectNodeAdapter, createGrpcWebTransport } from "@connectrpc/connect-node";
import { outcomeOf } from "@raftarium/client";
import {
  ENDINGS_AFTER_PROCESSING,
  ENDINGS_BEFORE_PROCESSING,
  serveBrokenCall,
  type Ending,
} from "@raftarium/grpc/testing/broken-calls";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { KV } from "@raftarium/protocol/etcd";
import { NODE_ID_HEADER, REQUEST_ID_HEADER } from "@raftarium/protocol/headers";
import { expect, onTestFinished, test } from "vitest";
import type { ClusterController } from "./cluster/cluster.ts";
import { openNodeLink } from "./cluster/node-link.ts";
import { proxyService } from "./node-proxy.ts";

const DOUBT = "may or may not have taken effect";

const SILENCE: Ending = { name: "silence", step: "response", act: () => undefined };

async function callThroughProxy(
  ending: Ending,
  method: "put" | "range",
  timeoutMs = 60_000,
  time: Partial<Pick<ClusterController, "speed" | "frozen">> = {},
) {
  const node = await serveBrokenCall(ending);
  const link = openNodeLink(3, node.address, () => undefined, { isObserved: false });
  onTestFinished(() => link.close());
  const canceledIds: string[] = [];
  const cluster = {
    route: () => link,
    // The speed changes once the call has reached the node.
    speed: () => (node.processedCount === 0 ? 0.001 : 10_000 / timeoutMs),
    frozen: () => false,
    reportCanceled: (requestId: string) => canceledIds.push(requestId),
    ...time,
  };
  const handlers = proxyService(KV, cluster as unknown as ClusterController);
  const proxy = createServer(
    connectNodeAdapter({ routes: (router) => router.service(KV, handlers) }),
  );
  onTestFinished(() => void proxy.close());
  const baseUrl = `http://127.0.0.1:${await listenOnLoopback(proxy)}`;
  // The web UI uses this protocol.
  const transport = createGrpcWebTransport({ baseUrl, httpVersion: "1.1" });
  const call = createClient(KV, transport)[method](
    {},
    { headers: { [REQUEST_ID_HEADER]: "page-1" } },
  );
  const error = ConnectError.from(await call.catch((reason: unknown) => reason));
  expect(error.metadata.get(NODE_ID_HEADER)).toBe("3");
  expect(canceledIds).toEqual(ending === SILENCE ? ["page-1"] : []);
  const { processedCount } = node;
  return { outcome: outcomeOf(error), message: error.rawMessage, processedCount };
}

test.each(ENDINGS_BEFORE_PROCESSING)("a proxied write has failed after $name", async (ending) => {
  const { message, ...result } = await callThroughProxy(ending, "put");
  expect(result).toEqual({ outcome: "failed", processedCount: 0 });
  expect(message).not.toContain(DOUBT);
  expect(message).not.toContain("ECONN");
  if (ending.name.endsWith("stream"))
    expect(message).toContain("did not accept the request; retry");
});

test.each(ENDINGS_AFTER_PROCESSING)(
  "a proxied write has an unknown outcome, and no advice to retry, after $name",
  async (ending) => {
    const { message, ...result } = await callThroughProxy(ending, "put");
    expect(result).toEqual({ outcome: "unknown", processedCount: 1 });
    expect(message).not.toMatch(/retry|did not accept|NGHTTP2|ECONN/);
  },
);

test.each([
  ["put", true],
  ["range", false],
] as const)(
  "after a reset or a timeout, the message of a %s doubts its effect: %s",
  async (method, doubts) => {
    const reset = ENDINGS_AFTER_PROCESSING.find(({ name }) => name === "RST_STREAM with code 2")!;
    const suffix = doubts ? `; the request ${DOUBT}` : "";
    expect(await callThroughProxy(reset, method)).toMatchObject({
      message: `node 3 exited before it responded${suffix}`,
    });
    expect(await callThroughProxy(SILENCE, method, 1)).toMatchObject({
      outcome: "unknown",
      message: `node 3 did not respond in time${suffix}`,
    });
  },
);

test("a proxied write outlasts its timeout while time is frozen, and times out afterward", async () => {
  let checkCount = 0;
  // At this speed, the timeout of 10 s takes 1 ms. The proxy checks it four times a second.
  const time = { speed: () => 10_000, frozen: () => (checkCount += 1) <= 2 };
  const { message } = await callThroughProxy(SILENCE, "put", 1, time);
  expect([checkCount, message]).toEqual([3, expect.stringContaining("did not respond in time")]);
});
