/** Tests the rate limits of a client's events. */
import type { ClientEvent } from "@raftarium/observer";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ClientReporter, EVENTS_PER_SECOND, EVENT_BURST } from "./reporter.ts";

let events: ClientEvent[];
let reporter: ClientReporter;

beforeEach(() => {
  vi.useFakeTimers();
  events = [];
  reporter = new ClientReporter((event) => events.push(event));
});
afterEach(() => void vi.useRealTimers());

const admittedOf = (count: number): number =>
  Array.from({ length: count }, () => reporter.admits("watch")).filter(Boolean).length;

test("events beyond the rate limit are reported as omitted at once, and are counted exactly", () => {
  expect(admittedOf(30_000)).toBe(EVENT_BURST);
  expect(reporter.admits("lease")).toBe(true);
  expect(events).toEqual([{ kind: "omitted", eventClass: "watch", count: 1 }]);
  vi.advanceTimersByTime(1000);
  expect(events.slice(1)).toEqual([
    { kind: "omitted", eventClass: "watch", count: 30_000 - EVENT_BURST - 1 },
  ]);
  expect(admittedOf(30_000)).toBe(EVENTS_PER_SECOND);
});

test("calls are counted in one event per second, and an idle client reports nothing", () => {
  reporter.count("Put", null);
  for (let count = 0; count < 30_000; count += 1) reporter.count("Watch", "UNAVAILABLE");
  vi.advanceTimersByTime(60_000);
  const rejected = [{ method: "Watch", code: "UNAVAILABLE", count: 30_000 }];
  expect(events).toEqual([{ kind: "calls", durationUs: 1_000_000, okCount: 1, rejected }]);
  expect(vi.getTimerCount()).toBe(0);
});

test("the last update of each burst is reported", () => {
  let [revision, reported] = [0, 0];
  const flush = (): void => void (reported = revision);
  for (const last of [1000, 2000]) {
    while (revision < last) {
      revision += 1;
      reporter.update(flush);
    }
    vi.advanceTimersByTime(300);
    expect(reported).toBe(last);
  }
});

test("frequent updates are merged, and the latest value of each is reported", () => {
  let revision = 0;
  const reported: number[][] = Array.from({ length: 25 }, () => []);
  const flushes = reported.map((revisions) => () => void revisions.push(revision));
  while (revision < 1000) {
    revision += 1;
    for (const flush of flushes) reporter.update(flush);
  }
  vi.advanceTimersByTime(300);
  expect(reported.map((revisions) => revisions.at(-1))).toEqual(flushes.map(() => 1000));
  expect(reported.flat().length).toBeLessThan(200);
  expect(vi.getTimerCount()).toBe(0);
});

test("the pause between a response and the client's repeat of the request is reported, however slow the response is", () => {
  for (let count = 0; count < 10; count += 1) {
    reporter.attempt("Put", "a");
    reporter.attempt("Put", `other ${count}`);
    vi.advanceTimersByTime(50);
    reporter.count("Put", "UNAVAILABLE", "a");
    reporter.count("Put", "UNAVAILABLE", `other ${count}`);
    vi.advanceTimersByTime(count === 3 ? 200 : 2);
  }
  vi.advanceTimersByTime(1000);
  const repeated = { method: "Put", code: "UNAVAILABLE", count: 9, pauseUs: 2000, idleUs: 200_000 };
  expect(events).toMatchObject([{ kind: "calls", repeated }]);
});
