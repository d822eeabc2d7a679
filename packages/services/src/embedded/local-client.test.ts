/** Tests which proposals the embedded client repeats. */
import { SESSION_HEADER } from "@raftarium/protocol/headers";
import { SessionService, StateMachineService } from "@raftarium/protocol/machine";
import { Status, pathOf, type RpcError, type UnaryMethod } from "@raftarium/protocol/rpc";
import { expect, test, vi } from "vitest";
import { ERROR_MESSAGES, failed, indeterminateErrorOf } from "../base/errors.ts";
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
