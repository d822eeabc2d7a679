/** Tests how long a rejected connection stays open. */
import { duplexPair } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { rejectConnection } from "./tls-rejection.ts";

test("a rejected client has 10 seconds to send a request, and is then disconnected", () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const [connection] = duplexPair();
  rejectConnection(connection, "expected a certificate");
  vi.advanceTimersByTime(9999);
  expect(connection.destroyed).toBe(false);
  vi.advanceTimersByTime(1);
  expect(connection.destroyed).toBe(true);
});
