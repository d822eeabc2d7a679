/** Tests which calls of the playground to a node have a time limit. */
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from "node:http2";
import { Code } from "@connectrpc/connect";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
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
