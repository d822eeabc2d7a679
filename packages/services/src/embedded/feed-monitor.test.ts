/** Tests when `FeedMonitor` ends a wait, which reloads share a query, and where a feed begins. */
import { spawn } from "@raftarium/client-core";
import { formatCursor } from "@raftarium/state-machine/replica";
import { expect, test, vi } from "vitest";
import { CommandFeed } from "./command-feed.ts";
import type { RaftError } from "./errors.ts";
import { FeedMonitor } from "./feed-monitor.ts";

const TIMEOUT_MS = 4000;
const ORIGIN = { number: 0, stamp: 0 };

/** Creates the monitor of a follower whose reads only the test ends. Its timer has an interval of one second. */
function createMonitor() {
  const status = {
    leaderId: 2 as number | null,
    appliedIndex: 0,
    transferCount: 0,
    position: ORIGIN,
  };
  const replica = {
    listeners: new Set(),
    health: { divergedIndex: null },
    state: { tiedIndex: 0 },
    isAtRest: true,
    isPaused: false,
  };
  const configuration = { voters: [1, 2], votersOutgoing: [], learners: [] };
  const reads: ((outcome: { kind: string }) => void)[] = [];
  const tasks: (() => void)[] = [];
  const timers = new Set<() => void>();
  const every = (_intervalMs: number, task: () => void) => (
    timers.add(task),
    () => timers.delete(task)
  );
  const queries: {
    signal: AbortSignal;
    answer(answer: string): void;
    fail(error: unknown): void;
  }[] = [];
  const call =
    ({ message }: { message: { withCursor?: boolean } }, { signal }: { signal: AbortSignal }) =>
    (resolve: (response: object) => void, reject: (error: unknown) => void) => {
      signal.addEventListener("abort", reject);
      const cursor = message.withCursor === true ? formatCursor(status.position) : "";
      queries.push({ signal, answer: (answer) => resolve({ answer, cursor }), fail: reject });
    };
  const monitor = new FeedMonitor({
    node: {
      follow() {},
      read: (done: (typeof reads)[number]) => reads.push(done),
      configuration: () => configuration,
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
  return { monitor, status, replica, configuration, reads, queries, timers, settle, tick, reload };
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

test("a reload that follows an abandoned one in the same turn gets its answer", () => {
  const { reload, queries, settle } = createMonitor();
  reload(1).controller.abort();
  const feed = reload(1);
  settle();
  expect(queries.map(({ signal }) => signal.aborted)).toEqual([false]);
  queries[0]!.answer("rows");
  settle();
  expect(feed.end).toBe("rows");
});

test("every feed that shares a failed query gets its error", () => {
  const { reload, queries, settle } = createMonitor();
  const feeds = [reload(1), reload(1)];
  settle();
  queries[0]!.fail({ code: "rejected" });
  settle();
  expect(feeds.map(({ end }) => end)).toEqual(["rejected", "rejected"]);
});

test("a feed has caught up only after a read that began after its call", () => {
  const { monitor, reads, settle } = createMonitor();
  const caughtUp: number[] = [];
  for (const feed of [0, 1, 2])
    spawn(monitor.catchUp(new AbortController().signal), () => caughtUp.push(feed));
  for (const at of [1, 0]) reads[at]!({ kind: "ready" });
  settle();
  expect(caughtUp).toEqual([0, 1]);
});

/** Returns a node that has retained its only command, and a function that reads a feed's first page. */
function createFeedSource(clusterId: number | null) {
  const { monitor, status, replica, configuration, reads, queries, settle } = createMonitor();
  const head = { number: 1, stamp: 9 };
  const history = {
    floor: ORIGIN,
    head,
    switchIndex: 5,
    migrationNumber: 0,
    has: ({ number, stamp }: typeof head) => number === 0 && stamp === 0,
    readAfter: () => ({ commands: ["first"], last: head }),
  };
  const health = { divergedIndex: null, verifiedIndex: 5 };
  const versions = { current: () => 1 };
  if (clusterId !== null) Object.assign(configuration, { identities: { clusterId } });
  const readPage = (after: string | null, question: Uint8Array | null = null): unknown => {
    const { signal } = new AbortController();
    let page: unknown = "waits";
    spawn(
      new CommandFeed(monitor, { after, question, signal }).next(),
      (found) => (page = found),
      (error) => (page = (error as RaftError).code),
    );
    reads.pop()!({ kind: "ready" });
    settle();
    queries.pop()?.answer("rows");
    settle();
    return page;
  };
  const state = { history, health, versions, storesEffects: true, isEmpty: false };
  return { status, replica: Object.assign(replica, state), readPage };
}

const FIRST_PAGE = { kind: "commands", commands: ["first"] };

test.each([0, 1, 2 ** 32 - 1])(
  "the cursor of the empty cluster %i resumes there, and in no other cluster",
  (clusterId) => {
    const { replica, readPage } = createFeedSource(clusterId);
    replica.isEmpty = true;
    const page = readPage(null, Uint8Array.of(1));
    expect(page).toMatchObject({ kind: "reloaded", answer: "rows" });
    const cursor = formatCursor((page as { position: typeof ORIGIN }).position);
    expect(readPage(cursor)).toEqual(FIRST_PAGE);
    expect(readPage(formatCursor(ORIGIN))).toBe("compacted");
    expect(createFeedSource(clusterId + 1).readPage(cursor)).toBe("compacted");
  },
);

test("a feed waits for an empty cluster's id and a confirmed state, and refuses an earlier version", () => {
  const { replica, readPage } = createFeedSource(null);
  expect(readPage(null)).toEqual(FIRST_PAGE);
  replica.isEmpty = true;
  expect(readPage(null)).toBe("waits");
  [replica.isEmpty, replica.health.verifiedIndex] = [false, 4];
  expect(readPage(null)).toBe("waits");
  replica.storesEffects = false;
  expect(readPage(null)).toBe("refused");
});

test("a reload after the first command has the position of its answer", () => {
  const { status, replica, readPage } = createFeedSource(1);
  status.position = replica.history.head;
  expect(readPage(null, Uint8Array.of(1))).toMatchObject({ position: replica.history.head });
});
