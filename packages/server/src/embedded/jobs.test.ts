/** Tests how the end of a handler becomes an outcome. */
import { once } from "node:events";
import type { HandlerOutcome, JobRunner, StartHandler } from "@raftarium/services";
import { expect, test, vi } from "vitest";
import type { JobAttempt } from "./api.ts";
import { findIdempotencyKey } from "./idempotency-keys.ts";
import { addJobHandler } from "./jobs.ts";

const JOB = { key: "a", atMs: 8.7e15 + 7, setMs: 2e12, command: '{"type":"mail"}', failure: null };
const GIVE_UP = { type: "declined" };
const DOWN = new Error("down");

type Handler = (job: JobAttempt) => unknown;

function register(handler: Handler, timeoutMs?: number): StartHandler {
  const runner = { hasHandler: () => false, add: vi.fn<JobRunner["add"]>() };
  const adapted = (_command: unknown, job: JobAttempt) => handler(job) as void;
  addJobHandler(runner as never, "default", "mail", adapted, { timeoutMs });
  return runner.add.mock.calls[0]![1];
}

const run = (handler: Handler, timeoutMs?: number) =>
  new Promise<HandlerOutcome>((resolve) => void register(handler, timeoutMs)(JOB, 1, resolve));

function ignoreThrow(call: () => unknown): void {
  try {
    call();
  } catch {
    // The handler under test catches everything.
  }
}

function fail(): never {
  throw DOWN;
}

test.each<[string, Handler, string]>([
  ["returns nothing", () => {}, JOB.command],
  ["resolves with null", () => Promise.resolve(null), JOB.command],
  ["calls completeWith", (job) => job.completeWith(GIVE_UP), '{"type":"declined"}'],
  [
    "changes its command after completeWith",
    (job) => {
      const command = { ...GIVE_UP };
      job.completeWith(command);
      command.type = "paid";
    },
    '{"type":"declined"}',
  ],
])("a handler that %s succeeds", async (_name, handler, command) => {
  expect(await run(handler)).toEqual({ kind: "success", command });
});

test.each<[string, Handler, object]>([
  ["throws", fail, { error: DOWN }],
  ["rejects without a reason", () => Promise.reject(), { error: undefined }],
  ["calls retryAfter", (job) => job.retryAfter(5000), { delayMs: 5000 }],
  ["catches retryAfter", (job) => ignoreThrow(() => job.retryAfter(5000)), { delayMs: 5000 }],
  [
    "catches retryAfter with a delay that cannot be read",
    (job) => ignoreThrow(() => job.retryAfter(Symbol() as never)),
    { delayMs: NaN },
  ],
  [
    "gives up in the catch block around retryAfter",
    (job) => {
      ignoreThrow(() => job.retryAfter(5000));
      job.completeWith(GIVE_UP);
    },
    { delayMs: 5000 },
  ],
])("a handler that %s fails", async (_name, handler, expected) => {
  expect(await run(handler)).toMatchObject({ kind: "failure", ...expected });
});

test.each<[string, Handler, string]>([
  ["returns a command", () => ({ ...GIVE_UP, error: DOWN }), "to return nothing"],
  ["returns a response", () => new Response(null, { status: 500 }), "to return nothing"],
  ["returns false", () => false, "to return nothing"],
  ["returns a value after completeWith", (job) => [job.completeWith(GIVE_UP)], "return nothing"],
  ["passes an error", (job) => job.completeWith({ ...GIVE_UP, DOWN } as never), "can be stored"],
  ["passes no type", (job) => job.completeWith({ id: 1 } as never), "with a type"],
  [
    "catches the error of an invalid command, and passes another",
    (job) => {
      ignoreThrow(() => job.completeWith(undefined as never));
      job.completeWith(GIVE_UP);
    },
    "can be stored",
  ],
  [
    "calls completeWith twice",
    (job) => [GIVE_UP, GIVE_UP].forEach((command) => job.completeWith(command)),
    "found completeWith after completeWith",
  ],
  [
    "calls retryAfter after completeWith",
    (job) => [job.completeWith(GIVE_UP), job.retryAfter(5000)],
    "found retryAfter after completeWith",
  ],
  ["throws after completeWith", (job) => [job.completeWith(GIVE_UP), fail()], "a throw after"],
])("a handler that %s has a bug", async (_name, handler, text) => {
  const error = expect.objectContaining({ message: expect.stringContaining(text) });
  expect(await run(handler)).toEqual({ kind: "bug", error });
});

test.each<[string, Handler, object]>([
  ["returns", () => {}, { kind: "failure", error: { code: "RAFTARIUM_LATE_RETURN" } }],
  ["throws", ({ signal }) => signal.throwIfAborted(), { error: { name: "TimeoutError" } }],
  ["calls completeWith", (job) => job.completeWith(GIVE_UP), { kind: "success" }],
])("the outcome of a handler that %s after its timeout", async (_name, end, expected) => {
  const outcome = run((job) => once(job.signal, "abort").then(() => end(job)), 1);
  expect(await outcome).toMatchObject(expected);
});

test.each([
  ["TimeoutError: RAFTARIUM_LATE_RETURN", "bug"],
  ["TimeoutError: 23", "failure"],
])("a late return after the error %s is a %s", async (error, kind) => {
  const start = register((job) => once(job.signal, "abort").then(() => {}), 1);
  const job = { ...JOB, failure: { attempts: 1, retryMs: 0, error } };
  expect(await new Promise((resolve) => void start(job, 1, resolve))).toMatchObject({ kind });
});

test("a call after the handler's end throws", async () => {
  let given!: JobAttempt;
  await run((job) => void (given = job));
  expect(() => given.completeWith(GIVE_UP)).toThrow("await everything");
  expect(() => given.retryAfter(1000)).toThrow("await everything");
});

test("a handler that is aborted before its turn does not start", async () => {
  const handler = vi.fn();
  await new Promise((resolve) => register(handler)(JOB, 1, resolve)());
  expect(handler).not.toHaveBeenCalled();
});

test("the event loop turns between handlers that compute", async () => {
  const events: string[] = [];
  const compute = (): void => {
    events.push("handler");
    setImmediate(() => events.push("turn"));
    for (const endMs = performance.now() + 25; performance.now() < endMs;);
  };
  await Promise.all([run(compute), run(compute), run(compute)]);
  expect(events.slice(0, 5)).toEqual(["handler", "turn", "handler", "turn", "handler"]);
});

test("a key that is not stored is a frozen UUID of the cluster and the job, whatever its attempts and command", () => {
  const key = findIdempotencyKey("default", JOB);
  expect(key).toBe("9575d241-4bc2-861c-84d8-498532843609");
  const failure = { attempts: 2, retryMs: 0, error: "Error" };
  expect(findIdempotencyKey("default", { ...JOB, command: "{}", failure })).toBe(key);
  const others = [{ key: "b" }, { atMs: JOB.atMs + 1 }, { setMs: JOB.setMs + 1 }].map((change) =>
    findIdempotencyKey("default", { ...JOB, ...change }),
  );
  expect(new Set([key, findIdempotencyKey("other", JOB), ...others]).size).toBe(5);
});
