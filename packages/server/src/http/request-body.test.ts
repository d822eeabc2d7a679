/** Tests the request budget for bodies that arrive over HTTP/2. */
import { once } from "node:events";
import { connect, createServer } from "node:http2";
import { RequestBudget } from "@raftarium/grpc";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { expect, onTestFinished, test, vi } from "vitest";
import { readBody } from "./request-body.ts";

const MIB = 1024 * 1024;

test("a large body widens its connection, and one that was read ahead still waits for the budget", async () => {
  // No request becomes overdue.
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const budget = new RequestBudget(MIB);
  const lengths: unknown[] = [];
  const server = createServer((request, response) => {
    readBody(request as never, response as never, budget, (body) => {
      lengths.push(body instanceof Error ? body : body.length);
      response.end();
    });
    request.on("end", () => server.emit("bodyRead"));
  });
  server.on("session", (accepted) => accepted.setLocalWindowSize(8 * MIB));
  const session = connect(`http://127.0.0.1:${await listenOnLoopback(server)}`);
  onTestFinished(() => {
    session.destroy();
    server.close();
  });
  const headers = { ":method": "POST", "content-length": MIB };
  const post = () => once(session.request(headers).end(Buffer.alloc(MIB)).resume(), "close");
  await post();
  expect(session.remoteSettings.initialWindowSize).toBe(7 * MIB);

  const other = { receivedBytes: MIB, resume() {}, reject() {}, abort() {} };
  const held = budget.reserve("another client", MIB, other) as never;
  const posted = post();
  await once(server, "bodyRead");
  expect(lengths).toEqual([MIB]);
  budget.release(held);
  await posted;
  expect(lengths).toEqual([MIB, MIB]);
  await post();
  expect(session.remoteSettings.initialWindowSize).toBe(7 * MIB);
});
