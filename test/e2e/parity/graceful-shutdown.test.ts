/**
 * Tests the client library over real sockets when a server shuts down gracefully with requests in
 * flight.
 */
import { connectNodes } from "@raftarium/client/connect";
import { servePuts, type PutHandler } from "@raftarium/grpc/testing/servers";
import { expect, onTestFinished, test } from "vitest";

const yieldToEventLoop = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

test("every write is applied exactly once when a server shuts down gracefully with requests in flight", async () => {
  const applied: number[] = [];
  const put: PutHandler = (call, respond) => {
    applied.push(Number(new TextDecoder().decode(call.request.key)));
    // Delay the response so that several requests are pending when the server shuts down.
    setTimeout(() => respond(null, {}), 2);
  };
  const [stopping, surviving] = [await servePuts(put), await servePuts(put)];
  const { client, close } = connectNodes([stopping.address, surviving.address]);
  onTestFinished(close);
  await client.put({ key: new TextEncoder().encode("0") });
  const results: ReturnType<typeof client.put>[] = [];
  for (let count = 1; count <= 300; count += 1) {
    results.push(client.put({ key: new TextEncoder().encode(`${count}`) }));
    if (count === 100) stopping.server.tryShutdown(() => undefined);
    if (count % 5 === 0) await yieldToEventLoop();
  }
  const responses = await Promise.all(results);
  expect(responses.filter(({ outcome }) => outcome !== "ok")).toEqual([]);
  expect(applied.toSorted((a, b) => a - b)).toEqual(Array.from({ length: 301 }, (_, at) => at));
  // At least one retry proves that requests were in flight during the shutdown.
  expect(responses.filter(({ attempts }) => attempts > 1).length).toBeGreaterThan(0);
});
