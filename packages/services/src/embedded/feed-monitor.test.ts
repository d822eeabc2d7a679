/** Tests when `FeedMonitor` ends a wait, and which reloads share a query. */
import { spawn } from "@raftarium/client-core";
import { expect, test, vi } from "vitest";
import type { RaftError } from "./errors.ts";
import { FeedMonitor } from "./feed-monitor.ts";

const TIMEOUT_MS = 4000;

/** Creates the monitor of a follower whose reads never end. Its timer has an interval of one second. */
function createMonitor() {
  const status = { leaderId: 2 as number | null, appliedIndex: 0, transferCount: 0 };
  const replica = {
    listeners: new Set(),
    health: { divergedIndex: null },
    state: { tiedIndex: 0 },
    isAtRest: true,
    isPaused: false,
  };
  const configuration = { voters: [1, 2], votersOutgoing: [], learners: [] };
  const tasks: (() => void)[] = [];
  const timers = new Set<() => void>();
  const every = (_intervalMs: number, task: () => void) => (
    timers.add(task),
    () => timers.delete(task)
  );
  const queries: { signal: AbortSignal; answer: (answer: string) => void }[] = [];
  const call =
    (_request: object, { signal }: { signal: AbortSignal }) =>
    (resolve: (response: object) => void, reject: (error: unknown) => void) => {
      signal.addEventListener("abort", reject);
      queries.push({ signal, answer: (answer) => resolve({ answer }) });
    };
  const monitor = new FeedMonitor({
    node: {
      follow() {},
      read() {},
      basicStatus: () => status,
      status: () => ({ id: 1, ...status, configuration }),
      transferCount: () => status.transferCount,
    },
    replica,
    client: { call },
    host: { loop: { every, soon: (task: () => void) => tasks.push(task) } },
    createController: () => new AbortController(),
    timeoutMs: TIMEOUT_MS,
  } as never);
  const settle = (): void => {
    while (tasks.length > 0) tasks.shift()!();
  };
  const tick = (): void => (timers.forEach((task) => task()), settle());
  /** Starts a reload, whose `end` becomes the answer or the code of the error. */
  const reload = (question: number) => {
    const feed = { controller: new AbortController(), end: null as unknown };
    spawn(
      monitor.query(Uint8Array.of(question), feed.controller.signal),
      ({ answer }) => (feed.end = answer),
      (error) => (feed.end = (error as RaftError).code),
    );
    return feed;
  };
  return { monitor, status, replica, queries, timers, settle, tick, reload };
}

type Fixture = ReturnType<typeof createMonitor>;

test.for<[string, (fixture: Fixture, isWorking: boolean) => unknown, number]>([
  ["is idle", () => {}, 5],
  ["applies entries", ({ status }, is) => (status.appliedIndex += Number(is)), 24],
  ["receives a snapshot", ({ status }, is) => (status.transferCount += Number(is)), 24],
  ["restores a snapshot", ({ replica }, is) => (replica.isAtRest = !is), 24],
  ["applies entries alone", ({ status }) => ((status.leaderId = null), status.appliedIndex++), 5],
  [
    "waits for its repair",
    ({ replica }) => Object.assign(replica, { isAtRest: false, isPaused: true }),
    5,
  ],
])("a feed whose node %s for 20 s reports no-leader by its deadline", ([, work, expected]) => {
  const fixture = createMonitor();
  const onError = vi.fn();
  spawn(fixture.monitor.catchUp(new AbortController().signal), undefined, onError);
  let seconds = 0;
  while (onError.mock.calls.length === 0 && seconds < 60) {
    work(fixture, seconds < 20);
    fixture.tick();
    seconds += 1;
  }
  expect([seconds, onError.mock.lastCall]).toMatchObject([expected, [{ code: "no-leader" }]]);
});

test("the timer stops after the last wait, and a later wait still reports no-leader", () => {
  const { reload, tick, timers } = createMonitor();
  for (const question of [1, 2]) {
    const feed = reload(question);
    for (let seconds = 0; seconds < 6; seconds += 1) tick();
    expect([feed.end, timers.size]).toEqual(["no-leader", 0]);
  }
});

test("equal reloads share a query, unless it has already started", () => {
  const { reload, queries, settle } = createMonitor();
  const early = [reload(1), reload(1), reload(2)];
  settle();
  const late = [reload(1), reload(1)];
  settle();
  expect(queries).toHaveLength(2);
  for (const [at, answer] of ["old", "other", "new"].entries()) {
    queries[at]!.answer(answer);
    settle();
  }
  expect([...early, ...late].map(({ end }) => end)).toEqual(["old", "old", "other", "new", "new"]);
  expect(queries).toHaveLength(3);
});

test("a signal aborts only its own reload, and the last one cancels the query", () => {
  const { reload, queries, settle } = createMonitor();
  const [first, second] = [reload(1), reload(1)];
  settle();
  const [leaving, staying] = [reload(1), reload(1)];
  first.controller.abort();
  expect([first.end, second.end, queries[0]!.signal.aborted]).toEqual(["aborted", null, false]);
  second.controller.abort();
  expect(queries[0]!.signal.aborted).toBe(true);
  settle();
  leaving.controller.abort();
  queries[1]!.answer("rows");
  settle();
  expect([leaving.end, staying.end]).toEqual(["aborted", "rows"]);
});
