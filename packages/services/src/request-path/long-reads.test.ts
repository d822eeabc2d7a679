/** Tests of the concurrency limit for long reads. */
import { expect, test } from "vitest";
import type { Steps } from "@raftarium/node";
import { LongReadLimiter } from "./long-reads.ts";
import { CooperativeScheduler } from "./cooperative-scheduler.ts";

const request = {
  client: "one",
  over: false,
  deadlineMs: 0,
  whenWritable: (task: () => void): void => task(),
};

/**
 * Creates reads whose steps take one millisecond each. `run` executes turns until no work is left.
 */
function setUp() {
  let nowMs = 0;
  const later: (() => void)[] = [];
  const soon = (task: () => void): void => void later.push(task);
  function* steps(count: number): Steps<string> {
    for (let step = 0; step < count; step += 1) {
      nowMs += 1;
      yield;
    }
    return "made";
  }
  const run = (): { readonly longestMs: number } => {
    let longestMs = 0;
    for (let turn = later.shift(); turn !== undefined; turn = later.shift()) {
      const beforeMs = nowMs;
      turn();
      longestMs = Math.max(longestMs, nowMs - beforeMs);
    }
    return { longestMs };
  };
  return {
    reads: new LongReadLimiter(new CooperativeScheduler({ nowMs: () => nowMs, soon })),
    steps,
    run,
    nowMs: () => nowMs,
  };
}

test("an event loop turn starts only as many waiting reads as the concurrency limit allows", () => {
  const { reads, steps, run } = setUp();
  const completed = new Set<string>();
  for (let reader = 0; reader < 100; reader += 1) {
    const client = String(reader);
    reads.read(
      { ...request, client },
      () => steps(10),
      () => completed.add(client),
    );
  }
  expect(run().longestMs).toBeLessThan(10);
  expect(completed.size).toBe(100);
});

test("the first steps of many reads that arrive together are spread over several turns", () => {
  const { reads, steps, run, nowMs } = setUp();
  let completed = 0;
  for (let count = 0; count < 100; count += 1) {
    reads.read(
      request,
      () => steps(1),
      () => (completed += 1),
    );
  }
  expect(Math.max(nowMs(), run().longestMs)).toBeLessThan(10);
  expect(completed).toBe(100);
});

test("waiting reads whose requests have ended are never started", () => {
  const { reads, steps, run } = setUp();
  let begun = 0;
  let completed = 0;
  const canceled = { ...request };
  const read = (readRequest: typeof request): void => {
    const begin = (): Steps<string> => {
      begun += 1;
      return steps(20);
    };
    reads.read(readRequest, begin, () => (completed += 1));
  };
  read(request);
  for (let count = 0; count < 10_000; count += 1) read(canceled);
  read(request);
  canceled.over = true;
  begun = 0;
  run();
  expect({ begun, completed }).toEqual({ begun: 2, completed: 2 });
});

test("many short waiting reads are spread over several turns", () => {
  const { reads, steps, run } = setUp();
  let completed = 0;
  // The first read takes several steps, so the other reads have to wait for it.
  for (let count = 0; count < 10_000; count += 1) {
    const execute = (): Steps<string> => steps(count === 0 ? 10 : 1);
    reads.read(request, execute, () => (completed += 1));
  }
  expect(run().longestMs).toBeLessThan(10);
  expect(completed).toBe(10_000);
});
