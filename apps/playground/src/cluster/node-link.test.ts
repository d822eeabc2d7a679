/** Tests which calls of the playground to a node have a time limit, and which are refused. */
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from "node:http2";
import { Code, createClient } from "@connectrpc/connect";
import { listenOnLoopback, refuseConnections } from "@raftarium/grpc/testing/servers";
import { Auth } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test, vi } from "vitest";
import { openNodeLink } from "./node-link.ts";

test("a control call to a silent node fails after 5 seconds, and the observation stream has no deadline", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const node = createServer().on("stream", (stream) => stream.on("error", () => {}));
  const link = openNodeLink(1, `127.0.0.1:${await listenOnLoopback(node)}`, () => {});
  onTestFinished(() => void [link.close(), node.close()]);
  const [, headers] = (await once(node, "stream")) as [ServerHttp2Stream, IncomingHttpHeaders];
  expect(headers[":path"]).toMatch(/Observe$/);
  expect(headers).not.toHaveProperty("grpc-timeout");

  const onError = vi.fn();
  const call = link.control.campaign({}).catch(onError);
  await once(node, "stream");
  await vi.advanceTimersByTimeAsync(4999);
  expect(onError).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  await call;
  expect(onError.mock.calls).toMatchObject([[{ code: Code.DeadlineExceeded }]]);
});

test.each([
  { allowsPlainText: false, cause: "write http://192.0.2.1:1" },
  { allowsPlainText: true, cause: "the test allows no connection" },
])(
  "a client's login is forwarded to another host only if allowed: $allowsPlainText",
  async ({ cause, ...access }) => {
    using _connect = refuseConnections();
    const link = openNodeLink(1, "192.0.2.1:1", () => {}, { ...access, isObserved: false });
    onTestFinished(() => link.close());
    const login = createClient(Auth, link.transport).authenticate({ name: "ann", password: "a" });
    await expect(login).rejects.toThrow(cause);
  },
);
