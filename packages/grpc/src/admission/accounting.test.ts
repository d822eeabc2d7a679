/** Repeats each path through a limit on one instance, which must then behave like a new one. */
import { EventEmitter } from "node:events";
import type { Http2Session } from "node:http2";
import { PassThrough } from "node:stream";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { WIDE_WINDOW_BYTES, growRequestWindow } from "../flow-control.ts";
import { RESETS_PER_SECOND, RESET_BURST, ResetBudget } from "../reset-limit.ts";
import { StatusError } from "../status-error.ts";
import { onStreamLimit } from "../stream-limit.ts";
import { createManualQueue } from "../testing/manual-turns.ts";
import { OVERRUN_MS_MAX, TURN_MS_MAX } from "./admission-queue.ts";
import { CHECK_INTERVAL_MS, RequestBudget, type BudgetReservation } from "./request-budget.ts";
import { PAUSED_BYTES_MAX, RequestWindows } from "./request-windows.ts";
import { Http2Slicer } from "./slices.ts";

const EPISODES = 20;

/** Returns how often `step` returns true before it first returns false, up to 20,000 times. */
function countWhile(step: (count: number) => boolean): number {
  let count = 0;
  while (count < 20_000 && step(count)) count += 1;
  return count;
}

function createBudgetUser(bytesMax: number) {
  const budget = new RequestBudget(bytesMax);
  const open: BudgetReservation[] = [];
  return {
    /** Returns the state of the new reservation. */
    send: (peer: string, bytes: number, receivedBytes = bytes): string => {
      const request = { receivedBytes, resume() {}, reject() {}, abort() {} };
      const reservation = budget.reserve(peer, bytes, request);
      if (reservation instanceof StatusError) return "rejected";
      open.push(reservation);
      return reservation.state;
    },
    check: (count: number): void => void vi.advanceTimersByTime(count * CHECK_INTERVAL_MS),
    states: (): string[] => open.map(({ state }) => state),
    /** Releases each reservation twice, except for the first `keptCount`. */
    end: (order: "oldest first" | "newest first", keptCount = 0): void => {
      const ended = open.splice(keptCount);
      if (order === "newest first") ended.reverse();
      for (const reservation of [...ended, ...ended]) budget.release(reservation);
    },
  };
}
type BudgetUser = ReturnType<typeof createBudgetUser>;

describe("the request budget", () => {
  beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout"] }));
  afterEach(() => void vi.useRealTimers());

  /** Each request has a connection, a size in budgets, the fraction received, and its last state. */
  const PATHS: Record<string, { checks: number; requests: [string, number, number, string][] }> = {
    admitted: {
      checks: 0,
      requests: [
        ["a", 0.3, 1, "admitted"],
        ["b", 0.3, 0, "admitted"],
      ],
    },
    "waiting for its connection": {
      checks: 1,
      requests: [
        ["a", 0.4, 1, "admitted"],
        ["a", 0.4, 1, "waiting"],
      ],
    },
    "waiting for the node": {
      checks: 1,
      requests: [
        ["b", 0.9, 1, "admitted"],
        ["a", 0.4, 1, "waiting"],
      ],
    },
    stalled: {
      checks: 2,
      requests: [
        ["b", 0.9, 0, "overdue"],
        ["a", 0.4, 1, "admitted"],
      ],
    },
    "long-running": {
      checks: 6,
      requests: [
        ["b", 0.9, 1, "overdue"],
        ["a", 0.4, 1, "admitted"],
      ],
    },
    "stalled and rejected": {
      checks: 4,
      requests: [
        ["b", 8, 0, "overdue"],
        ["c", 1, 0, "released"],
        ["a", 0.4, 1, "admitted"],
      ],
    },
    "long-running and aborted": {
      checks: 12,
      requests: [
        ["b", 8, 1, "overdue"],
        ["c", 1, 1, "released"],
        ["a", 0.4, 1, "admitted"],
      ],
    },
  };

  /** Measures each limit in hundredths of the budget. */
  function measureLimits({ send, check, states, end }: BudgetUser, unit: number) {
    const countAdmitted = (peerOf: (count: number) => string): number => {
      const count = countWhile((at) => send(peerOf(at), unit) === "admitted");
      end("newest first");
      return count;
    };
    const connection = countAdmitted(() => "a");
    const node = countAdmitted((at) => `peer${at}`);
    send("b", 100 * unit);
    const waiting = countWhile(() => send("a", unit) === "waiting");
    end("newest first");
    for (let at = 0; at < 1000; at++) send(`peer${at}`, unit, 0);
    check(30);
    const overdue = states().filter((state) => state === "overdue").length;
    return { connection, node, waiting, overdue };
  }
  const LIMITS = { connection: 50, node: 100, waiting: 800, overdue: 800 };

  // A waiting request counts with its size, or with what a paused stream buffers if that is less.
  describe.each([10, PAUSED_BYTES_MAX / 8])("of 100 times %i bytes", (unit) => {
    test.each(
      Object.keys(PATHS).flatMap((path) =>
        (["oldest first", "newest first"] as const).map((order) => [path, order] as const),
      ),
    )("keeps its limits after requests that were %s, and ended %s", (path, order) => {
      const user = createBudgetUser(100 * unit);
      const { requests, checks } = PATHS[path]!;
      for (let episode = 0; episode < EPISODES; episode++) {
        for (const [peer, size, received] of requests)
          user.send(peer, 100 * size * unit, 100 * size * unit * received);
        user.check(checks);
        expect(user.states()).toEqual(requests.map(([, , , state]) => state));
        user.end(order);
        user.check(1);
      }
      expect(measureLimits(user, unit)).toEqual(LIMITS);
    });
  });

  test.each(["oldest first", "newest first"] as const)(
    "keeps the limits of a connection that is never idle, whose requests end %s",
    (order) => {
      const { send, end } = createBudgetUser(100);
      send("a", 1);
      for (let episode = 0; episode < EPISODES; episode++) {
        expect(countWhile(() => send("a", 1) === "admitted")).toBe(49);
        expect(countWhile(() => send("a", 1) === "waiting")).toBe(799);
        end(order, 1);
      }
    },
  );

  test("returns the share of an overdue request to a connection that is never idle", () => {
    const { send, check, states, end } = createBudgetUser(100);
    send("a", 1, 0);
    for (let episode = 0; episode < EPISODES; episode++) {
      send("a", 49, 0);
      send("a", 1);
      check(2);
      expect(states()).toEqual(["overdue", "overdue", "waiting"]);
      end("newest first", 1);
      check(1);
    }
  });
});

/** A session on a fast link, whose client acknowledges its settings when the test says so. */
class FakeSession extends EventEmitter {
  readonly state = { effectiveLocalWindowSize: WIDE_WINDOW_BYTES };
  readonly socket = { remoteAddress: "client" };
  readonly session = this as unknown as Http2Session;
  readonly #callbacks: (() => void)[] = [];
  streamWindowBytes = 0;

  settings({ initialWindowSize }: { initialWindowSize: number }, callback: () => void): void {
    this.streamWindowBytes = initialWindowSize;
    this.#callbacks.push(callback);
  }

  setLocalWindowSize(bytes: number): void {
    this.state.effectiveLocalWindowSize = bytes;
  }

  acknowledge(): void {
    while (this.#callbacks.length > 0) this.#callbacks.shift()!();
  }
}

describe("the request windows", () => {
  const MIB = 1024 * 1024;
  const WIDEST_BYTES = 7 * MIB;

  function hold(windows: RequestWindows, session: Http2Session | undefined) {
    const body = new PassThrough();
    let hasOverflowed = false;
    const end = windows.hold(session, body, () => (hasOverflowed = true));
    const receive = (bytes: number): boolean => {
      body.emit("data", { length: bytes });
      return !hasOverflowed;
    };
    return { body, end, receive };
  }

  function upload(windows: RequestWindows, client = new FakeSession()): FakeSession {
    windows.count(client.session, 1);
    windows.widen(client.session, MIB);
    windows.count(client.session, -1);
    return client;
  }

  const holdBytes = (bytes: number) => (windows: RequestWindows, client: FakeSession) => {
    for (const session of [client.session, undefined]) {
      const { end, receive } = hold(windows, session);
      receive(bytes / 2);
      receive(bytes / 2);
      end();
      receive(MIB);
    }
  };
  const PATHS: Record<string, (windows: RequestWindows, client: FakeSession) => void> = {
    "held requests without data": holdBytes(0),
    "requests that were read ahead": holdBytes(MIB),
    "requests that narrowed all windows": holdBytes(10 * MIB),
    "requests that overflowed": holdBytes(40 * MIB),
    "concurrent uploads"(windows, { session }) {
      for (const change of [1, -1] as const) {
        for (let count = 0; count < 200; count++) {
          windows.count(session, change);
          windows.widen(session, MIB);
        }
      }
    },
    "connections that closed while they were wide": (windows) => upload(windows).emit("close"),
    "connections that displaced each other"(windows) {
      const others = [1, 2, 3].map(() => upload(windows));
      for (const other of others) upload(windows, other).acknowledge();
      for (const other of others) other.emit("close");
    },
  };

  test.each(Object.keys(PATHS))("keep their limits after %s", (path) => {
    const windows = new RequestWindows(2 * MIB);
    const client = new FakeSession();
    for (let episode = 0; episode < EPISODES; episode++) {
      upload(windows, client).acknowledge();
      PATHS[path]!(windows, client);
      client.acknowledge();
    }
    const isWide = ({ streamWindowBytes }: FakeSession): boolean =>
      streamWindowBytes === WIDEST_BYTES;
    upload(windows, client).acknowledge();
    expect(isWide(client)).toBe(true);

    const { body, end, receive } = hold(windows, client.session);
    expect(body.isPaused()).toBe(false);
    const narrowedAfter = 1 + countWhile(() => receive(MIB / 16) && isWide(client));
    client.acknowledge();
    expect(body.isPaused()).toBe(true);
    const overflowedAfter = narrowedAfter + countWhile(() => receive(MIB / 16));
    end();
    expect([narrowedAfter / 16, overflowedAfter / 16]).toEqual([8, 32]);

    const ends: (() => void)[] = [];
    const heldCountMax = countWhile(() => {
      const other = upload(windows);
      other.emit("close");
      ends.push(hold(windows, undefined).end);
      return isWide(other);
    });
    for (const each of ends) each();
    expect(heldCountMax).toBe((8 * MIB) / PAUSED_BYTES_MAX);
    expect(countWhile(() => isWide(upload(windows)))).toBe(2);
  });

  test("do not grow with the bytes that a slow link has carried over time", () => {
    vi.useFakeTimers({ toFake: ["performance"] });
    const client = new FakeSession();
    const connection = new PassThrough();
    growRequestWindow(client.session, connection);
    const sizes = Array.from({ length: EPISODES }, () => {
      vi.advanceTimersByTime(1000);
      connection.emit("data", { length: 15_000 });
      return client.state.effectiveLocalWindowSize;
    });
    vi.useRealTimers();
    expect(new Set(sizes)).toEqual(new Set([MIB + 60_000]));
  });
});

type ManualQueue = ReturnType<typeof createManualQueue>;

test.each<[string, (manual: ManualQueue) => void]>([
  ["a short task", ({ queue, spend }) => queue.run("a", () => spend(1))],
  ["an overrun", ({ queue, spend }) => queue.run("a", () => spend(TURN_MS_MAX + OVERRUN_MS_MAX))],
  ["a charge", ({ queue }) => queue.run("a", () => queue.charge(TURN_MS_MAX / 2))],
  ["a charge between turns", ({ queue }) => queue.charge(TURN_MS_MAX / 2)],
  [
    "a backlog",
    ({ queue, spend }) => {
      for (const peer of ["a", "b", "a"]) queue.enqueue(peer, spend);
    },
  ],
])("the admission queue has its whole budget, and no waiting task, after %s", async (_, path) => {
  const manual = createManualQueue();
  const { queue, spend, nextTurn } = manual;
  for (let episode = 0; episode < EPISODES; episode++) {
    path(manual);
    for (let turn = 0; turn < 5; turn++) await nextTurn();
  }
  const onIdle = vi.fn();
  queue.whenIdle("a", onIdle);
  await nextTurn();
  expect(onIdle).toHaveBeenCalledOnce();
  expect(countWhile(() => queue.hasTime() && spend(1) === undefined)).toBe(TURN_MS_MAX);
});

test("the reset budget has the same rate and burst after each exhaustion", () => {
  const budget = new ResetBudget();
  for (let nowMs = 0; nowMs < EPISODES * 60_000; nowMs += 60_000) {
    expect(countWhile(() => budget.take(nowMs))).toBe(RESET_BURST);
    // A refused reset takes no token.
    for (let count = 0; count < 10; count++) budget.take(nowMs);
    expect(countWhile(() => budget.take(nowMs + 1000))).toBe(RESETS_PER_SECOND);
  }
});

test("the stream limit counts only the streams that are open", () => {
  const client = new FakeSession();
  const listener = vi.fn();
  onStreamLimit(client.session, 3, listener);
  const open = (): EventEmitter => {
    const stream = new EventEmitter();
    client.emit("stream", stream);
    return stream;
  };
  for (let episode = 0; episode < EPISODES; episode++)
    for (const stream of [open(), open()]) stream.emit("close");
  open();
  open();
  expect(listener).not.toHaveBeenCalled();
  open();
  expect(listener).toHaveBeenCalledOnce();
});

test.each([1, 2, 7, 100])("the slicer still finds the frames after chunks of %i bytes", (bytes) => {
  const createFrames = (count: number): Buffer => {
    const frame = Buffer.alloc(9 + 260, 0xff);
    frame.writeUIntBE(260, 0, 3);
    return Buffer.alloc(count * frame.length, frame);
  };
  const slicer = new Http2Slicer();
  const earlier = Buffer.concat([Buffer.alloc(24), createFrames(EPISODES)]);
  for (let at = 0; at < earlier.length;) at += slicer.next(earlier.subarray(at, at + bytes));
  slicer.next(createFrames(80));
  expect(slicer.fullness).toBe(0.5);
});
