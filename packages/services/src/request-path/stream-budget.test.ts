/** Tests the limits on the unread responses of streams. */
import { Chunks } from "@raftarium/protocol/chunks";
import { CloseListeners } from "@raftarium/protocol/rpc";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Backpressure } from "./backpressure.ts";
import { STALLED_MS_MAX, StreamBudget } from "./stream-budget.ts";
import { NODE_LOOP } from "@raftarium/system/event-loop";

const MIB = 1024 * 1024;
const LIMITS = { unsentBytesPerClientMax: 8 * MIB, unsentBytesMax: 64 * MIB };
const LARGE = new Chunks([new Uint8Array(MIB)]);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function setUp() {
  const backpressure = new Backpressure(LIMITS, NODE_LOOP);
  const budget = new StreamBudget(backpressure);
  const open = (peer: string, sharesChunks = true) => {
    const closeListeners = new CloseListeners();
    const unread: (() => void)[] = [];
    const stream = {
      sentCount: 0,
      isAborted: false,
      /** Sends a response as soon as the budget admits it. */
      send(response: Chunks, onRead: () => void = () => undefined): void {
        if (!account.admit(response.length, () => stream.send(response, onRead))) return;
        stream.sentCount += 1;
        account.write(response, onRead);
      },
      read: () => unread.splice(0).forEach((onSent) => onSent()),
      close: () => closeListeners.notify(),
    };
    const account = budget.open({
      caller: { peer, certificate: undefined, header: () => undefined },
      sharesChunks,
      write: (_response, onSent) => unread.push(onSent!) > 0,
      onClose: (listener) => closeListeners.add(listener),
      abort: () => void (stream.isAborted = true),
    });
    return stream;
  };
  return { backpressure, open };
}

const times = <Item>(count: number, make: (at: number) => Item): Item[] =>
  Array.from({ length: count }, (_, at) => make(at));
const sentBy = (streams: readonly { sentCount: number }[]): number =>
  streams.reduce((sum, { sentCount }) => sum + sentCount, 0);

test("the streams of a connection use at most half of its limit, and waiting streams resume as the client reads", () => {
  const { backpressure, open } = setUp();
  const streams = times(20, () => open("slow"));
  for (const stream of streams) stream.send(LARGE);
  vi.advanceTimersByTime(10 * STALLED_MS_MAX.value);
  expect(sentBy(streams)).toBe(4);
  expect(backpressure.bytesOf("slow")).toBeGreaterThan(4 * MIB);
  for (let round = 0; round < 5; round += 1) {
    for (const stream of streams) stream.read();
    vi.advanceTimersByTime(1);
  }
  expect(streams.map(({ sentCount, isAborted }) => [sentCount, isAborted])).toEqual(
    times(20, () => [1, false]),
  );
  expect([backpressure.bytes, backpressure.size]).toEqual([0, 0]);
});

test("a small event is sent while other streams of its connection are stalled", () => {
  const { open } = setUp();
  for (const stream of times(20, () => open("client"))) stream.send(LARGE);
  const other = open("client");
  other.send(new Chunks([new Uint8Array(100)]));
  expect(other.sentCount).toBe(1);
});

test("a stream whose client reads keeps receiving events beside stalled streams of its connection", () => {
  const { backpressure, open } = setUp();
  for (const stream of times(20, () => open("client"))) stream.send(LARGE);
  const healthy = open("client");
  healthy.send(new Chunks([new Uint8Array(100)]));
  for (const bytes of [100, 5000, 300_000]) {
    healthy.send(new Chunks([new Uint8Array(bytes)]));
    healthy.read();
    vi.advanceTimersByTime(1000);
  }
  expect(healthy.sentCount).toBe(4);
  // New streams have no unread responses and so look healthy, but they must leave part of the
  // connection's limit for unary requests.
  for (const stream of times(100, () => open("client")))
    stream.send(new Chunks([new Uint8Array(300_000)]));
  vi.advanceTimersByTime(1000);
  expect(backpressure.bytesOf("client")).toBeLessThan(6.5 * MIB);
});

test("busy streams do not starve a waiting stream of their connection", () => {
  const { open } = setUp();
  const busy = times(4, () => open("client"));
  for (const stream of busy) {
    const sendForever = (): void => stream.send(LARGE, sendForever);
    sendForever();
  }
  const waiting = open("client");
  waiting.send(LARGE);
  for (const stream of busy) stream.read();
  vi.advanceTimersByTime(1);
  expect(waiting.sentCount).toBe(1);
});

test("a value that many connections share counts once against the node's limit", () => {
  const { backpressure, open } = setUp();
  const streams = times(200, (at) => open(`client ${at}`));
  for (const stream of streams) stream.send(LARGE);
  expect(sentBy(streams)).toBe(200);
  expect(backpressure.bytes).toBeLessThan(2 * MIB);
  for (const stream of streams.slice(1)) stream.close();
  expect(backpressure.bytes).toBeGreaterThan(MIB);
  streams[0]!.close();
  // A transport may still report the responses of a closed call.
  for (const stream of streams) stream.read();
  expect([backpressure.bytes, backpressure.size]).toEqual([0, 0]);
});

test("stalled clients that use up the node's limit are aborted in favor of a waiting stream", () => {
  const { backpressure, open } = setUp();
  const stalled = times(11, (at) => open(`stalled ${at}`, false));
  for (const stream of stalled) stream.send(LARGE);
  vi.advanceTimersByTime(2 * STALLED_MS_MAX.value);
  expect(stalled.some(({ isAborted }) => isAborted)).toBe(false);
  stalled[0]!.read();
  stalled[0]!.send(LARGE);
  const other = open("other", false);
  other.send(LARGE);
  expect(other.sentCount).toBe(0);
  expect(backpressure.bytes).toBeLessThan(LIMITS.unsentBytesMax / 2 + 4 * MIB);
  vi.advanceTimersByTime(1000);
  expect(other.sentCount).toBe(1);
  expect(stalled.filter(({ isAborted }) => isAborted)).toEqual([stalled[1]]);
});
