import { expect, test, vi } from "vitest";
import { runSteps, type StateMachine, type Steps } from "@raftarium/node";
import { createReplica, defineStateMachine, encodeValue } from "@raftarium/state-machine";
import { runQuery, type QueryHost } from "./slow-queries.ts";

function createHost(): { host: QueryHost; clock: { nowMs: number }; warnings: unknown[] } {
  const [clock, warnings] = [{ nowMs: 0 }, [] as unknown[]];
  const log = { warn: (fields: object, text: string) => warnings.push(fields, text.split(",")[0]) };
  const host = { loop: { nowMs: () => clock.nowMs }, electionTimeoutMaxMs: () => 300, log };
  return { host: host as unknown as QueryHost, clock, warnings };
}

const CODE = { warning: "RAFTARIUM_SLOW_COMMAND" };

test.for<[number, unknown, unknown[]]>([
  [149, { type: "sum" }, []],
  [
    150,
    { type: "sum", pin: 1 },
    [CODE, 'the query "sum" of 22 bytes has blocked the node for 150 ms'],
  ],
  [150, "secret", [CODE, "the query of 8 bytes has blocked the node for 150 ms"]],
])("a definition's query of %i ms, %j, has the right warning", ([durationMs, query, expected]) => {
  const { host, clock, warnings } = createHost();
  const machine = createReplica(
    defineStateMachine({
      name: "a",
      initial: () => ({}),
      apply() {},
      query: () => (clock.nowMs += durationMs),
    }),
  );
  const answer = runSteps(runQuery({ machine, isDefined: true }, host, encodeValue(query)));
  expect([answer, warnings]).toEqual([encodeValue(durationMs), expected]);
});

test("a slow query that throws causes a warning too", () => {
  const { host, clock, warnings } = createHost();
  const query = (): never => {
    clock.nowMs += 200;
    throw new Error("no such record");
  };
  const hosted = { machine: { query } as unknown as StateMachine, isDefined: false };
  expect(() => runSteps(runQuery(hosted, host, Uint8Array.of(1)))).toThrow("no such record");
  expect(warnings).toEqual([CODE, "the query of 1 bytes has blocked the node for 200 ms"]);
});

test("a query in short steps causes no warning, and releases its resources if it is abandoned", () => {
  const { host, clock, warnings } = createHost();
  const release = vi.fn<() => void>();
  function* queryInSteps(): Steps<Uint8Array> {
    try {
      for (; ; clock.nowMs += 100) yield;
    } finally {
      release();
    }
  }
  const hosted = { machine: { queryInSteps } as unknown as StateMachine, isDefined: false };
  const steps = runQuery(hosted, host, Uint8Array.of());
  for (let count = 0; count < 5; count += 1) steps.next();
  steps.return(Uint8Array.of());
  expect([warnings, release.mock.calls.length]).toEqual([[], 1]);
});

test("a query in steps returns the result of its last step", () => {
  function* queryInSteps(): Steps<Uint8Array> {
    yield;
    return Uint8Array.of(7);
  }
  const hosted = { machine: { queryInSteps } as unknown as StateMachine, isDefined: false };
  expect(runSteps(runQuery(hosted, createHost().host, Uint8Array.of()))).toEqual(Uint8Array.of(7));
});
