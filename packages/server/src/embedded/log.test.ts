/** Tests which log lines become process warnings. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { createEmbeddedLog } from "./log.ts";

const CONFIG = { id: 7, log: { level: "info" } } as const;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("without a logger, only a line with a code becomes a process warning", () => {
  using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  const log = createEmbeddedLog(undefined, CONFIG);
  log.warn("cannot reach a peer");
  log.warn({ warning: "A" }, "first");
  log.error({ warning: "B", err: new Error("the cause") }, "second");
  expect(warn.mock.calls).toEqual([
    ["node 7: first", { code: "A" }],
    ["node 7: second", { code: "B", detail: expect.stringMatching(/the cause\n +at /) }],
  ]);
});

test("a logger or the level `silent` prevents process warnings", () => {
  using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  const logger = { info() {}, warn: vi.fn(), error() {} };
  createEmbeddedLog(logger, CONFIG).warn({ warning: "A" }, "text");
  createEmbeddedLog(undefined, { id: 7, log: { level: "silent" } }).error({ warning: "A" }, "text");
  expect(logger.warn.mock.calls).toEqual([[{ nodeId: 7, warning: "A" }, "text"]]);
  expect(warn).not.toHaveBeenCalled();
});

test("each code gets ten warnings a minute, and the last one announces the omission", () => {
  using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  const log = createEmbeddedLog(undefined, CONFIG);
  for (let count = 1; count <= 20; count += 1) log.warn({ warning: "A" }, `timer ${count}`);
  vi.advanceTimersByTime(59_999);
  log.warn({ warning: "A" }, "too early");
  log.warn({ warning: "B" }, "another code");
  vi.advanceTimersByTime(1);
  log.warn({ warning: "A" }, "the next minute");
  expect(warn.mock.calls.slice(8).map(([message]) => message)).toEqual([
    "node 7: timer 9",
    expect.stringMatching(/^node 7: timer 10 \(further warnings .* are omitted/),
    "node 7: another code",
    "node 7: the next minute",
  ]);
});
