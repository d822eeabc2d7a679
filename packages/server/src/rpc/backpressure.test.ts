/** Tests the limits on buffered responses. */
import { CloseListeners, type Caller } from "@raftarium/grpc";
import { expect, test } from "vitest";
import {
  BYTES_PER_TURN_MAX,
  COUNTED_BYTES_MIN,
  SMALL_BYTES_MAX,
  UnsentAnswers,
} from "./backpressure.ts";

const KIB = 1024;
/** The size of a large response. Several of them fit in the budget of one event loop turn. */
const ANSWER = 256 * KIB;
const PER_CLIENT = 4 * ANSWER;
const LIMITS = { unsentBytesPerClientMax: PER_CLIENT, unsentBytesMax: 64 * ANSWER };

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

  /** The response was sent, the client reset the stream, or the connection closed. */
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
function ask(unsent: UnsentAnswers, peer: string, count: number, bytes = ANSWER): FakeCall[] {
  const made: FakeCall[] = [];
  for (let asked = 0; asked < count; asked += 1) {
    const call = new FakeCall(peer);
    const go = (): void => {
      if (unsent.add(call, bytes)) made.push(call);
    };
    unsent.whenRoom(call, () => call.cancelled, go);
  }
  return made;
}

test("a slow client gets responses up to its limit, and the rest as it reads", async () => {
  const unsent = new UnsentAnswers(LIMITS);
  const made = ask(unsent, "slow", 10);
  await settle();
  expect(made).toHaveLength(4);
  expect(unsent.bytes).toBe(PER_CLIENT);
  made[0]?.end();
  await settle();
  expect(made).toHaveLength(5);
  while (made.some((call) => !call.cancelled)) {
    for (const call of made) if (!call.cancelled) call.end();
    await settle();
  }
  expect(made).toHaveLength(10);
  expect([unsent.bytes, unsent.size]).toEqual([0, 0]);
});

test("a new client is served while many slow clients hold buffered responses", async () => {
  const unsent = new UnsentAnswers(LIMITS);
  for (let client = 0; client < 12; client += 1) ask(unsent, `slow ${client}`, 100);
  await settle();
  expect(unsent.bytes).toBeLessThan(LIMITS.unsentBytesMax);
  const others = ask(unsent, "other", 1);
  await settle();
  expect(others).toHaveLength(1);
  expect(unsent.bytes).toBeLessThanOrEqual(LIMITS.unsentBytesMax);
});

test("when the total limit is used up, small responses are sent and large ones are rejected", async () => {
  const unsent = new UnsentAnswers(LIMITS);
  for (let client = 0; client < 100; client += 1) ask(unsent, `slow ${client}`, 2);
  await settle();
  expect(unsent.bytes).toBe(LIMITS.unsentBytesMax);
  const call = new FakeCall("other");
  expect(unsent.add(call, SMALL_BYTES_MAX + 1)).toBe(false);
  expect(unsent.add(call, SMALL_BYTES_MAX)).toBe(true);
  expect(unsent.reason(call)).toContain(`${SMALL_BYTES_MAX} bytes on this connection`);
});

test("a response of any size is sent while some of the total limit remains", () => {
  const unsent = new UnsentAnswers(LIMITS);
  expect(unsent.add(new FakeCall("one"), 10 * LIMITS.unsentBytesMax)).toBe(true);
  expect(unsent.add(new FakeCall("two"), ANSWER)).toBe(false);
});

test("the response bytes per event loop turn are bounded, and clients are served round-robin", async () => {
  const unsent = new UnsentAnswers({ unsentBytesPerClientMax: 2 ** 30, unsentBytesMax: 2 ** 31 });
  const first = ask(unsent, "first", 100);
  const second = ask(unsent, "second", 100);
  const perTurn = BYTES_PER_TURN_MAX / ANSWER;
  expect([first.length, second.length]).toEqual([perTurn, 0]);
  await turn();
  expect([first.length, second.length]).toEqual([perTurn * 1.5, perTurn * 0.5]);
  await settle();
  expect([first.length, second.length]).toEqual([100, 100]);
});

test("cancelled calls leave no state behind, whether they were waiting, buffered or not yet counted", async () => {
  const unsent = new UnsentAnswers(LIMITS);
  const made = ask(unsent, "gone", 4);
  const waiting = new FakeCall("gone");
  let went = false;
  expect(
    unsent.whenRoom(
      waiting,
      () => waiting.cancelled,
      () => (went = true),
    ),
  ).toBe(false);
  waiting.end();
  unsent.sweep();
  for (const call of made) call.end();
  await settle();
  const over = new FakeCall("gone");
  over.end();
  expect(unsent.add(over, ANSWER)).toBe(true);
  expect([went, unsent.bytes, unsent.size]).toEqual([false, 0, 0]);
});

test("a client's account is deleted if it disconnects while its requests are waiting", async () => {
  const unsent = new UnsentAnswers({ ...LIMITS, unsentBytesPerClientMax: SMALL_BYTES_MAX });
  const [blocking] = ask(unsent, "gone", 1);
  const waiting = Array.from({ length: 50 }, () => new FakeCall("gone"));
  for (const call of waiting) {
    unsent.whenRoom(
      call,
      () => call.cancelled,
      () => expect.unreachable(),
    );
  }
  await settle();
  for (const call of [...waiting, blocking]) call?.end();
  await settle();
  expect([unsent.bytes, unsent.size]).toEqual([0, 0]);
});

test("small responses are not counted against the limits", () => {
  const unsent = new UnsentAnswers(LIMITS);
  expect(unsent.add(new FakeCall("one"), COUNTED_BYTES_MIN - 1)).toBe(true);
  expect([unsent.bytes, unsent.size]).toEqual([0, 0]);
});
