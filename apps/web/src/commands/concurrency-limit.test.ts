/** Tests for the concurrency limit on blocking calls. */
import { ConnectError } from "@connectrpc/connect";
import { outcomeOf } from "@raftarium/client";
import { expect, onTestFinished, test, vi } from "vitest";
import { withConcurrencyLimit } from "./concurrency-limit.ts";
import { queuedRequestIds } from "./queued-requests.ts";

test("at most three calls run concurrently, and a queued call starts when one finishes", async () => {
  const ends: (() => void)[] = [];
  const call = () => new Promise<void>((resolve) => void ends.push(resolve));
  const calls = Array.from({ length: 5 }, () => withConcurrencyLimit(call));
  await expect.poll(() => ends).toHaveLength(3);

  // A call that is aborted while queued is never sent.
  const aborted = withConcurrencyLimit(call, AbortSignal.timeout(10)).catch(
    (error: unknown) => error,
  );
  const rejection = ConnectError.from(await aborted);
  expect(rejection.rawMessage).toContain("it was not sent");
  // oxlint-disable-next-line typescript/no-unsafe-enum-assignment -- one enum, declared per module system
  expect(outcomeOf(rejection)).toBe("failed");
  expect(ends).toHaveLength(3);

  ends[1]?.();
  await expect.poll(() => ends).toHaveLength(4);
  ends[0]?.();
  await expect.poll(() => ends).toHaveLength(5);
  for (const end of ends) end();
  await Promise.all(calls);
});

test("a failed call no longer counts toward the concurrency limit", async () => {
  const failing = () => Promise.reject(new Error("no"));
  for (let count = 0; count < 4; count += 1) {
    await expect(withConcurrencyLimit(failing)).rejects.toThrow("no");
  }
  expect(await withConcurrencyLimit(() => Promise.resolve("yes"))).toBe("yes");
});

test("a request is listed as queued only behind other calls, however late a free lock is granted", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const end = Promise.withResolvers<void>();
  const send = (id: string) => withConcurrencyLimit(() => end.promise, undefined, id);
  const calls = ["1", "2", "3", "4"].map(send);
  vi.advanceTimersByTime(1000);
  expect(queuedRequestIds.get()).toEqual([]);
  await expect.poll(() => queuedRequestIds.get()).toEqual(["4"]);
  end.resolve();
  await Promise.all(calls);
  expect(queuedRequestIds.get()).toEqual([]);
});
