/** Tests the limits on buffered responses. */
import { CloseListeners, type Caller } from "@raftarium/protocol/rpc";
import { expect, test } from "vitest";
import {
  BYTES_PER_TURN_MAX,
  COUNTED_BYTES_MIN,
  SMALL_BYTES_MAX,
  Backpressure,
} from "./backpressure.ts";
import { NODE_LOOP } from "@raftarium/system/event-loop";

const KIB = 1024;
/** The size of a large response. Several of them fit in the budget of one event loop turn. */
const RESPONSE_BYTES = 256 * KIB;
const PER_CLIENT = 4 * RESPONSE_BYTES;
const LIMITS = { unsentBytesPerClientMax: PER_CLIENT, unsentBytesMax: 64 * RESPONSE_BYTES };

class FakeCall {
  readonly caller: Caller;
  readonly #closeListeners = new CloseListeners();
  cancelled = false;

  constructor(peer: string) {
    this.caller = { peer, certificate: undefined, header: () => undefined };
  }

  onClose(listener: () => void): () => void {
    return this.#closeListeners.add(listener);
  }

  /**
   * Simulates the end of the gRPC call. A real call ends when its response has been sent, the
   * client resets the stream, or the connection closes.
   */
  end(): void {
    this.cancelled = true;
    this.#closeListeners.notify();
  }
}

const turn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));
/** Waits for enough event loop turns that every permitted request has been resumed. */
async function settle(): Promise<void> {
  for (let count = 0; count < 200; count += 1) await turn();
}

/**
 * Sends `count` requests at once. Returns the calls that got a response, which stays buffered until
 * `end`.
 */
function sendRequests(
  backpressure: Backpressure,
  peer: string,
  count: number,
  bytes = RESPONSE_BYTES,
): FakeCall[] {
  const served: FakeCall[] = [];
  for (let sent = 0; sent < count; sent += 1) {
    const call = new FakeCall(peer);
    const resume = (): void => {
      if (backpressure.add(call, bytes)) served.push(call);
    };
    backpressure.whenWritable(call, () => call.cancelled, resume);
  }
  return served;
}

test("a slow client gets responses up to its limit, and the rest as it reads", async () => {
  const backpressure = new Backpressure(LIMITS, NODE_LOOP);
  const served = sendRequests(backpressure, "slow", 10);
  await settle();
  expect(served).toHaveLength(4);
  expect(backpressure.bytes).toBe(PER_CLIENT);
  served[0]?.end();
  await settle();
  expect(served).toHaveLength(5);
  while (served.some((call) => !call.cancelled)) {
    for (const call of served) if (!call.cancelled) call.end();
    await settle();
  }
  expect(served).toHaveLength(10);
  expect([backpressure.bytes, backpressure.size]).toEqual([0, 0]);
});

test("a new client is served while many slow clients hold buffered responses", async () => {
  const backpressure = new Backpressure(LIMITS, NODE_LOOP);
  for (let client = 0; client < 12; client += 1) sendRequests(backpressure, `slow ${client}`, 100);
  await settle();
  expect(backpressure.bytes).toBeLessThan(LIMITS.unsentBytesMax);
  const others = sendRequests(backpressure, "other", 1);
  await settle();
  expect(others).toHaveLength(1);
  expect(backpressure.bytes).toBeLessThanOrEqual(LIMITS.unsentBytesMax);
});

test("when the total limit is used up, small responses are sent and large ones are rejected", async () => {
  const backpressure = new Backpressure(LIMITS, NODE_LOOP);
  for (let client = 0; client < 100; client += 1) sendRequests(backpressure, `slow ${client}`, 2);
  await settle();
  expect(backpressure.bytes).toBe(LIMITS.unsentBytesMax);
  const call = new FakeCall("other");
  expect(backpressure.add(call, SMALL_BYTES_MAX.value + 1)).toBe(false);
  expect(backpressure.add(call, SMALL_BYTES_MAX.value)).toBe(true);
  expect(backpressure.reason(call)).toContain(`${SMALL_BYTES_MAX.value} bytes on this connection`);
});

test("a response of any size is sent as long as the total buffer limit is not used up", () => {
  const backpressure = new Backpressure(LIMITS, NODE_LOOP);
  expect(backpressure.add(new FakeCall("one"), 10 * LIMITS.unsentBytesMax)).toBe(true);
  expect(backpressure.add(new FakeCall("two"), RESPONSE_BYTES)).toBe(false);
});

test("the response bytes per event loop turn are bounded, and clients are served round-robin", async () => {
  const backpressure = new Backpressure(
    {
      unsentBytesPerClientMax: 2 ** 30,
      unsentBytesMax: 2 ** 31,
    },
    NODE_LOOP,
  );
  const first = sendRequests(backpressure, "first", 100);
  const second = sendRequests(backpressure, "second", 100);
  const perTurn = BYTES_PER_TURN_MAX.value / RESPONSE_BYTES;
  expect([first.length, second.length]).toEqual([perTurn, 0]);
  await turn();
  expect([first.length, second.length]).toEqual([perTurn * 1.5, perTurn * 0.5]);
  await settle();
  expect([first.length, second.length]).toEqual([100, 100]);
});

test("canceled calls leave no state behind, whether they were waiting, buffered or not yet counted", async () => {
  const backpressure = new Backpressure(LIMITS, NODE_LOOP);
  const served = sendRequests(backpressure, "gone", 4);
  const waiting = new FakeCall("gone");
  let wasResumed = false;
  expect(
    backpressure.whenWritable(
      waiting,
      () => waiting.cancelled,
      () => (wasResumed = true),
    ),
  ).toBe(false);
  waiting.end();
  backpressure.sweep();
  for (const call of served) call.end();
  await settle();
  const over = new FakeCall("gone");
  over.end();
  expect(backpressure.add(over, RESPONSE_BYTES)).toBe(true);
  expect([wasResumed, backpressure.bytes, backpressure.size]).toEqual([false, 0, 0]);
});

test("a client's backpressure account is deleted if the client disconnects while its requests are waiting", async () => {
  const backpressure = new Backpressure(
    { ...LIMITS, unsentBytesPerClientMax: SMALL_BYTES_MAX.value },
    NODE_LOOP,
  );
  const [blocking] = sendRequests(backpressure, "gone", 1);
  const waiting = Array.from({ length: 50 }, () => new FakeCall("gone"));
  for (const call of waiting) {
    backpressure.whenWritable(
      call,
      () => call.cancelled,
      () => expect.unreachable(),
    );
  }
  await settle();
  for (const call of [...waiting, blocking]) call?.end();
  await settle();
  expect([backpressure.bytes, backpressure.size]).toEqual([0, 0]);
});

test("small responses are not counted against the limits", () => {
  const backpressure = new Backpressure(LIMITS, NODE_LOOP);
  expect(backpressure.add(new FakeCall("one"), COUNTED_BYTES_MIN.value - 1)).toBe(true);
  expect([backpressure.bytes, backpressure.size]).toEqual([0, 0]);
});
