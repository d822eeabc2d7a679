/** Tests which effects of a fault abandon a script, instead of counting as a wrong response. */
import { REJECTION_MESSAGES } from "@raftarium/kv";
import { RpcError, Status } from "@raftarium/protocol/rpc";
import { spawn, type Coroutine } from "@raftarium/client-core";
import { expect, test, vi } from "vitest";
import { Abandoned, ApiClient } from "./api-client.ts";

function errorOf(steps: Coroutine<unknown>): unknown {
  let error: unknown;
  spawn(
    steps,
    () => {},
    (reason) => (error = reason),
  );
  return error;
}

test.each([
  [REJECTION_MESSAGES.tooManyRequests, Abandoned],
  ["etcdserver: mvcc: database space exceeded", Error],
])("only a backlog excuses a refused call: %s", (text, kind) => {
  const stream = { error: new RpcError(Status.RESOURCE_EXHAUSTED, text) };
  const api = new ApiClient({} as never);
  expect(errorOf(api.responsesOf(stream as never))?.constructor).toBe(kind);
});

test("a follower that is elected meanwhile is not isolated as a follower", () => {
  let leaderId = 2;
  const all = [1, 2, 3].map((nodeId) => ({ nodeId, isLeader: () => nodeId === leaderId }));
  const api = new ApiClient({ fleet: { all, find: (id: number) => all[id - 1] } } as never);
  vi.spyOn(api.connection, "call").mockImplementation((_method, _request, _plan, done) => {
    leaderId = 1;
    done({ outcome: "ok" } as never);
  });
  expect(errorOf(api.withIsolatedNode(() => api.sleep(1), 1))).toBeInstanceOf(Abandoned);
});
