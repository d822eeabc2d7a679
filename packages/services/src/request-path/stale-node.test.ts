/** Tests when a node reads to find out whether it is current, and which calls it then ends. */
import type { Freshness, ReadOutcome } from "@raftarium/node";
import type { Call } from "@raftarium/protocol/rpc";
import { expect, test, vi } from "vitest";
import { StaleNodeCheck } from "./stale-node.ts";

const POLL_MS = 500;
const STUCK: Freshness = { state: "unknown", hasAdvanced: false, suspect: "stalled-disk" };
const SLOW: Freshness = { state: "unknown", hasAdvanced: true, suspect: "link" };

function createCheck(requestTimeoutMs = () => 5000, electionTimeoutMaxMs = () => 600) {
  let freshness = STUCK;
  let nowMs = 0;
  const read = vi.fn<(done: (outcome: ReadOutcome) => void) => void>();
  const warn = vi.fn();
  const check = new StaleNodeCheck(
    { read, pollFreshness: () => freshness },
    { nodeId: 3, requestTimeoutMs, electionTimeoutMaxMs, log: { warn, info() {}, error() {} } },
  );
  check.poll(POLL_MS, true);
  const ended: string[] = [];
  return {
    read,
    warn,
    ended,
    open: (name: string, hasleader?: "true"): void => {
      const call = { caller: { header: () => hasleader } } as unknown as Call;
      check.track(call, () => ended.push(`${name} at ${nowMs}`));
    },
    run: (ms: number, reported: Freshness, knowsLeader = true): void => {
      freshness = reported;
      for (const endMs = nowMs + ms; nowMs < endMs;) {
        nowMs += POLL_MS;
        check.poll(POLL_MS, knowsLeader);
      }
    },
  };
}

test("a node reads only if it has a call and no other evidence, with one read at a time", () => {
  const { open, run, read } = createCheck();
  run(60_000, STUCK);
  open("watch");
  run(60_000, { ...STUCK, state: "current" });
  run(2000, STUCK);
  expect(read).not.toHaveBeenCalled();
  run(2000, STUCK);
  expect(read).toHaveBeenCalledOnce();
  read.mock.calls[0]![0]({ kind: "refused", reason: "no-leader", leaderId: 1 });
  run(POLL_MS, STUCK);
  expect(read).toHaveBeenCalledTimes(2);
});

test("a call without hasleader ends only once the node has also stopped advancing", () => {
  const { open, run, ended } = createCheck();
  open("with", "true");
  open("without");
  run(60_000, SLOW);
  run(60_000, STUCK);
  expect(ended).toEqual(["with at 7500", "without at 65000"]);
});

test("a new call at a stale node gets a request timeout, and each episode is logged once", () => {
  const { open, run, ended, warn } = createCheck();
  open("patient");
  run(20_000, SLOW);
  open("new", "true");
  run(20_000, SLOW);
  expect(ended).toEqual(["new at 25000"]);
  expect(warn.mock.calls).toEqual([[{}, expect.stringMatching(/^node 3 .* is too slow/)]]);
  run(POLL_MS, { ...SLOW, state: "current" });
  run(20_000, STUCK);
  expect(warn).toHaveBeenLastCalledWith({}, expect.stringContaining("its disk has stalled"));
});

test("time in the node's own backlog does not count", () => {
  const { open, run, ended } = createCheck();
  open("watch", "true");
  run(60_000, { ...STUCK, state: "applying" });
  run(60_000, STUCK);
  expect(ended).toEqual(["watch at 67500"]);
});

test("time without a leader counts only for a call with hasleader", () => {
  const { open, run, ended } = createCheck();
  open("with", "true");
  open("without");
  for (let count = 0; count < 10; count += 1) {
    run(1500, STUCK, false);
    run(500, STUCK);
  }
  expect(ended).toEqual(["with at 8000"]);
});

test("calls outlast a leader's crash if the election timeout exceeds the request timeout", () => {
  const { open, run, ended } = createCheck(undefined, () => 20_000);
  open("with", "true");
  open("without");
  run(20_000, STUCK);
  run(POLL_MS, STUCK, false);
  run(POLL_MS, { ...STUCK, state: "current" });
  expect(ended).toEqual([]);
  run(60_000, STUCK);
  expect(ended).toEqual(["with at 51000", "without at 51000"]);
});

test("time in slow motion does not count at full speed", () => {
  let speed = 0.01;
  const { open, run, ended } = createCheck(() => 5000 / speed);
  open("watch", "true");
  run(60_000, STUCK);
  speed = 1;
  run(60_000, STUCK);
  expect(ended).toEqual(["watch at 68000"]);
});

test.each([
  [4000, "its link from the leader is too slow"],
  [1000, "its messages get no timely response"],
])("the cause depends on a whole timeout, if the node advances for %i ms", (ms, cause) => {
  const { open, run, warn } = createCheck();
  open("watch", "true");
  run(ms, SLOW);
  run(10_000, { ...SLOW, hasAdvanced: false });
  expect(warn).toHaveBeenCalledWith({}, expect.stringContaining(cause));
});
