/** Tests the service of a custom state machine with unexpected input and large results. */
import { fromBinary } from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import { Replica } from "@raftarium/state-machine/replica";
import type { NodeApi, SessionNotice, StateMachine } from "@raftarium/node";
import { StateMachineService } from "@raftarium/protocol/machine";
import { RpcError } from "@raftarium/protocol/rpc";
import { expect, test, vi } from "vitest";
import {
  describeQuery,
  stateMachineService,
  ReadPath,
  RpcTracker,
  AccessGuard,
  WritePath,
  type ServiceHost,
} from "@raftarium/services";
import { NODE_LOOP } from "@raftarium/system/event-loop";

/** A state machine that throws on an empty query. */
const throwingMachine: StateMachine = {
  apply: (command) => ({ result: command, changes: [] }),
  query(question) {
    if (question.length === 0) throw new Error("expected a question, got nothing");
    return question;
  },
  snapshot: () => [].values(),
  restore: () => ({ write() {}, end() {} }),
  describe: (command) => command.join(" "),
  rows: () => [],
};

const CALL = {
  caller: { peer: "test", header: () => undefined },
  deadlineMs: Infinity,
  onClose: () => () => undefined,
  cancelled: false,
};

/** Returns the response, or the error's code, message and outcome. */
function query(question: Uint8Array, serializable: boolean): unknown {
  const host = {
    loop: NODE_LOOP,
    requestTimeoutMs: () => 1000,
    electionTimeoutMaxMs: () => 300,
    observing: () => false,
  } as Partial<ServiceHost>;
  const requests = new RpcTracker(
    host as ServiceHost,
    new AccessGuard(host as ServiceHost, null),
    () => undefined,
  );
  const node = {
    read: (done) => done({ kind: "ready", index: 1 }),
    basicStatus: () => ({ appliedIndex: 1 }),
  } as NodeApi<Uint8Array | SessionNotice>;
  const replica = new Replica(throwingMachine, {
    nodeId: 1,
    isDefined: false,
    monotonicMs: () => 0,
  });
  const hosted = {
    kind: "custom",
    machine: throwingMachine,
    replica,
    node,
    commandBytesMax: 10,
  } as unknown;
  const writes = new WritePath(requests, node);
  const service = stateMachineService(
    hosted as Parameters<typeof stateMachineService>[0],
    new ReadPath(requests, writes),
    writes,
    host as ServiceHost,
  );
  const call = { ...CALL, request: { question, serializable } };
  let received: unknown = "nothing";
  service.query(call as never, (error, answer) => {
    received =
      error === null
        ? fromBinary(StateMachineService.method.query.output, new Uint8Array(answer as never))
        : [error.code, error.details, [error.trailers["raftarium-outcome"]]];
  });
  requests.close();
  return received;
}

test.each([true, false])(
  "a query that makes the state machine throw is rejected (serializable: %s)",
  (serializable) => {
    expect(query(new Uint8Array(0), serializable)).toEqual([
      Status.INVALID_ARGUMENT,
      "the state machine rejected the query: expected a question, got nothing",
      ["failed"],
    ]);
    expect(query(Uint8Array.of(7), serializable)).toMatchObject({ answer: Uint8Array.of(7) });
  },
);

test.each([
  ["", true, "query"],
  ['{"id":{"$bigint":"7"}}', true, "query {id: 7n}"],
  ["{", true, "query of 1 bytes"],
  ["total", false, 'query "total"'],
  ["1".repeat(5000), true, "query of 5000 bytes"],
])("a query is described by its contents, or else by its size: %#", (text, isDefined, expected) => {
  expect(describeQuery(Buffer.from(text), isDefined)).toBe(expected);
});

test("a proposal waits during a tie, and gets the tie's error when it expires", () => {
  const host = {
    loop: NODE_LOOP,
    requestTimeoutMs: () => 1000,
    observing: () => false,
  } as ServiceHost;
  const requests = new RpcTracker(host, new AccessGuard(host, null), () => undefined);
  const tie = new RpcError(Status.DATA_LOSS, "a tie");
  const writes = new WritePath(requests, {} as never, undefined, () => tie);
  const operation = { method: StateMachineService.method.propose, kind: "command", encode() {} };
  const done = vi.fn();
  writes.write(operation as never, CALL as never, done);
  expect(done).not.toHaveBeenCalled();
  requests.close();
  expect(done.mock.lastCall?.[0]).toBe(tie);
});

test("proposals leave the peer stream only while results above 1 MiB are frequent", () => {
  const machine = throwingMachine;
  const replica = new Replica(machine, { nodeId: 1, isDefined: false, monotonicMs: () => 0 });
  const write = vi.fn<WritePath["write"]>();
  const hosted = { machine, replica, commandBytesMax: 10 };
  const service = stateMachineService(
    hosted as never,
    null as never,
    { write } as never,
    null as never,
  );
  const [small, large] = [Array<number>(16).fill(1), 2 ** 20 + 1];
  const sharesStream = [...small, 2 ** 20, large, large, ...small].map((resultBytes, at) => {
    replica.replicated.apply(new Uint8Array(resultBytes).fill(97), at + 1);
    service.propose({ ...CALL, request: { command: Uint8Array.of(1) } } as never, () => undefined);
    return write.mock.lastCall![0].mayShareStream!();
  });
  expect(sharesStream.slice(16, 20)).toEqual([true, true, false, false]);
  expect(sharesStream.at(-1)).toBe(true);
});
