/** Tests how the tab Timers says when a timer fires. */
import { expect, test } from "vitest";
import { formatDue } from "./format-due.ts";

const TIMER = { key: "", command: "", setMs: 1000, dueMs: 91_000, attempts: 0, error: "" };

test.each([
  ["in 60.0 s (20 min at this speed)", {}, 31_000, { speed: 0.05 }],
  ["in 60.0 s (frozen)", {}, 31_000, { speed: 0.05, frozen: true }],
  ["in 1.0 s, after attempt 2", { attempts: 2 }, 90_000, {}],
  ["now", {}, 91_500, {}],
  ["in 3 days", { dueMs: 260_000_000 }, 1000, {}],
  ["in over 100 years", { dueMs: Number.MAX_VALUE }, 1000, { speed: 0.05 }],
  ["90.0 s after it was set", {}, undefined, {}],
  ["a job: pending", { dueMs: 0, isJob: true }, 1000, {}],
  ["a job: pending after attempt 2, no retry for 1.0 s", { attempts: 2, isJob: true }, 90_000, {}],
  ["a job: pending after attempt 2", { attempts: 2, isJob: true }, 91_000, {}],
  ["a job: pending after attempt 2", { attempts: 2, isJob: true }, undefined, {}],
])("a timer is due: %s", (expected, timer, timeMs, view) => {
  expect(formatDue({ ...TIMER, ...timer }, timeMs, { speed: 1, frozen: false, ...view })).toBe(
    expected,
  );
});
