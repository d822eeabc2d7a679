/** Tests which proposals the embedded client repeats, and how it queues them. */
import { SESSION_HEADER } from "@raftarium/protocol/headers";
import { SessionService, StateMachineService } from "@raftarium/protocol/machine";
import { Status, pathOf, type RpcError, type UnaryMethod } from "@raftarium/protocol/rpc";
import { expect, onTestFinished, test, vi } from "vitest";
import { ERROR_MESSAGES, failed, indeterminateErrorOf } from "../base/errors.ts";
import type { RaftError } from "./errors.ts";
import { LinkedList } from "./linked-list.ts";
import { LocalClient } from "./local-client.ts";

const { propose: method } = StateMachineService.method;
const SESSION_LOST = failed(Status.FAILED_PRECONDITION, "not open", "session-not-open");

/** Proposes one command at a follower. Its first attempts fail with `errors`. */
function propose(errors: readonly RpcError[]) {
  const sessions: number[] = [];
  const tasks: (() => void)[] = [];
  let session = 0n;
  const open: UnaryMethod["handle"] = (_call, done) =>
    void tasks.push(() => done(null, { session: (session += 1n) }));
  const handle: UnaryMethod["handle"] = ({ caller }, done) => {
    const error = errors[sessions.length] ?? null;
    sessions.push(Number(caller.header(SESSION_HEADER)));
    tasks.push(() => done(error, {}));
  };
  const status = {
    id: 1,
    leaderId: 2,
    role: "follower",
    configuration: { voters: [1, 2], votersOutgoing: [], learners: [] },
  };
  const every = vi.fn((_intervalMs: number, _task: () => void) => () => {});
  const client = new LocalClient({
    node: { basicStatus: () => status, status: () => status },
    host: { loop: { nowMs: () => 0, every } },
    methods: new Map([
      [pathOf(SessionService.method.openSession), { handle: open }],
      [pathOf(method), { handle }],
    ]),
    timeoutMs: 1000,
    bytesMax: Infinity,
  } as never);
  const end = vi.fn();
  const message = { command: Uint8Array.of(1) };
  client.call({ kind: "proposal", action: "propose", method, message })(
    () => end({ outcome: "ok" }),
    end,
  );
  while (tasks.length > 0) {
    tasks.shift()!();
    every.mock.lastCall![1]();
  }
  return { sessions, ends: end.mock.calls.flat() };
}

test("a proposal moves to a new session if its own was lost before it could take effect", () => {
  expect(propose([SESSION_LOST])).toEqual({ sessions: [1, 2], ends: [{ outcome: "ok" }] });
});

test("a proposal that may have taken effect is not repeated in a new session", () => {
  expect(propose([indeterminateErrorOf("leader-failed"), SESSION_LOST])).toMatchObject({
    sessions: [1, 1],
    ends: [{ outcome: "unknown" }],
  });
});

test("a proposal is repeated in its session if the leader is overloaded", () => {
  const overloaded = failed(Status.RESOURCE_EXHAUSTED, ERROR_MESSAGES.tooManyRequests);
  expect(propose([overloaded])).toEqual({ sessions: [1, 1], ends: [{ outcome: "ok" }] });
});

/** Creates node 1 with room for `bytesMax` proposals in flight. Its leader responds to no request. */
function createQueue(leaderId: number | null, bytesMax = 2) {
  const openSession = vi.fn<UnaryMethod["handle"]>();
  const forward = vi.fn<UnaryMethod["handle"]>();
  const state = { leaderId, nowMs: 0, commitIndex: 0 };
  const status = () => ({
    id: 1,
    leaderId: state.leaderId,
    appliedIndex: 0,
    commitIndex: state.commitIndex,
    role: state.leaderId === 1 ? "leader" : "follower",
    configuration: { voters: [1, 2], votersOutgoing: [], learners: [] },
  });
  const every = vi.fn((_intervalMs: number, _task: () => void) => () => {});
  const inFlight: ((outcome: object) => void)[] = [];
  const client = new LocalClient({
    node: { basicStatus: status, status },
    host: { loop: { nowMs: () => state.nowMs, every }, observing: () => false },
    methods: new Map([
      [pathOf(SessionService.method.openSession), { handle: openSession }],
      [pathOf(method), { handle: forward }],
    ]),
    coordinator: { propose: (_command: Uint8Array, done: () => void) => inFlight.push(done) },
    timeoutMs: 1000,
    bytesMax,
  } as never);
  /** The position of each applied proposal, or its error code, in the order in which they ended. */
  const ends: (number | string)[] = [];
  const message = { command: Uint8Array.of(1) };
  return {
    state,
    ends,
    openSession,
    forward,
    add: (timeouts: readonly number[], signal?: AbortSignal) =>
      timeouts.forEach((timeoutMs, position) =>
        client.call(
          { kind: "proposal", action: "propose", method, message },
          { timeoutMs, signal },
        )(
          () => ends.push(position),
          (error) => ends.push((error as RaftError).code),
        ),
      ),
    applyNext: () => inFlight.shift()!({ kind: "applied" }),
    tickAt: (nowMs: number) => {
      state.nowMs = nowMs;
      every.mock.lastCall![1]();
    },
  };
}

test("a shared signal still aborts a proposal after another has ended", () => {
  const { add, applyNext, ends } = createQueue(1);
  const aborted = new AbortController();
  add([1000, 1000], aborted.signal);
  applyNext();
  aborted.abort();
  expect(ends).toEqual([0, "aborted"]);
});

test("a burst keeps its order, and the timer visits it only when a deadline is due", () => {
  const { add, applyNext, tickAt, ends } = createQueue(1);
  const scan = vi.spyOn(LinkedList.prototype, "forEach");
  onTestFinished(() => scan.mockRestore());
  add([1000, 1000, 1000, 1000, 1000, 40, 1000, 80]);
  for (let nowMs = 20; nowMs <= 120; nowMs += 20) {
    tickAt(nowMs);
    applyNext();
  }
  expect(ends).toEqual([0, "overloaded", 1, 2, "overloaded", 3, 4, 6]);
  expect(scan).toHaveBeenCalledTimes(2);
});

test.each([
  ["only for earlier proposals", 1, 1, ["timeout", "timeout", "overloaded"]],
  ["for a leader", null, null, ["no-leader", "no-leader", "no-leader"]],
  ["for a leader that came late", null, 1, ["timeout", "timeout", "no-leader"]],
  ["at a leader that stepped down", 1, null, ["timeout", "timeout", "no-leader"]],
  ["for a session from a silent leader", 2, 2, ["no-leader", "no-leader", "no-leader"]],
])("the error code of an expired proposal says that it waited %s", (_, first, second, codes) => {
  const { add, tickAt, state, ends } = createQueue(first);
  add([1000, 1000, 1000]);
  state.leaderId = second;
  tickAt(980);
  tickAt(1000);
  expect(ends).toEqual(codes);
});

test.each([
  [2, "timeout"],
  [null, "no-leader"],
])("a request that expires in a backlog under leader %s reports %s", (leaderId, code) => {
  const { add, tickAt, state, ends } = createQueue(leaderId);
  state.commitIndex = 100;
  add([1000]);
  tickAt(1000);
  expect(ends).toEqual([code]);
});

test("a proposal that waits because earlier ones have filled a follower's session is overloaded", () => {
  const { add, tickAt, ends, openSession } = createQueue(2, Infinity);
  add(Array.from({ length: 1000 }, () => 1000));
  openSession.mock.lastCall![1](null, { session: 1n });
  expect(openSession).toHaveBeenCalledTimes(2);
  tickAt(1000);
  // The first proposals waited in the handler, which never forwarded them.
  expect([...new Set(ends)]).toEqual(["no-leader", "overloaded"]);
});

test("a proposal keeps its own timeout while an overloaded leader refuses its session", () => {
  const { add, tickAt, ends, openSession } = createQueue(2, Infinity);
  const refuse = () =>
    openSession.mock.lastCall![1](
      failed(Status.RESOURCE_EXHAUSTED, ERROR_MESSAGES.tooManyRequests),
    );
  add([1000, 3000]);
  refuse();
  tickAt(1000);
  expect(ends).toEqual(["overloaded"]);
  refuse();
  tickAt(2000);
  expect(ends).toEqual(["overloaded"]);
  tickAt(3000);
  expect(ends).toEqual(["overloaded", "overloaded"]);
  // The refusals are forgotten once no request is left.
  tickAt(4000);
  add([500]);
  tickAt(4500);
  expect(ends.at(-1)).toBe("no-leader");
});

test("a proposal that waits for a silent leader to replace a lost session has no leader", () => {
  const { add, tickAt, ends, openSession, forward } = createQueue(2, Infinity);
  add([1000, 1000]);
  openSession.mock.lastCall![1](null, { session: 1n });
  for (const [, done] of forward.mock.calls) done(SESSION_LOST);
  add([1000]);
  tickAt(1000);
  expect(ends).toEqual(["no-leader", "no-leader", "no-leader"]);
});
