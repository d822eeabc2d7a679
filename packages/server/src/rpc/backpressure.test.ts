import { CloseListeners, type Caller } from "@raftarium/grpc";
import { expect, test } from "vitest";
import {
  BYTES_PER_TURN_MAX,
  COUNTED_BYTES_MIN,
  SMALL_BYTES_MAX,
  UnsentAnswers,
} from "./backpressure.ts";

const KIB = 1024;
/** A large answer; a turn makes several. */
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
/** So many that whatever is allowed has happened. */
async function settle(): Promise<void> {
  for (let count = 0; count < 200; count += 1) await turn();
}

/** Asks for `count` answers at once; those that are made are on their way until they end. */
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

test("a client that doesn't read gets as much as its bound, and the rest as it reads", async () => {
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

test("others are served meanwhile, and however many don't read, something is left", async () => {
  const unsent = new UnsentAnswers(LIMITS);
  for (let client = 0; client < 12; client += 1) ask(unsent, `slow ${client}`, 100);
  await settle();
  expect(unsent.bytes).toBeLessThan(LIMITS.unsentBytesMax);
  const others = ask(unsent, "other", 1);
  await settle();
  expect(others).toHaveLength(1);
  expect(unsent.bytes).toBeLessThanOrEqual(LIMITS.unsentBytesMax);
});

test("when nothing is left, small answers are still sent, and large ones are not", async () => {
  const unsent = new UnsentAnswers(LIMITS);
  for (let client = 0; client < 100; client += 1) ask(unsent, `slow ${client}`, 2);
  await settle();
  expect(unsent.bytes).toBe(LIMITS.unsentBytesMax);
  const call = new FakeCall("other");
  expect(unsent.add(call, SMALL_BYTES_MAX + 1)).toBe(false);
  expect(unsent.add(call, SMALL_BYTES_MAX)).toBe(true);
  expect(unsent.reason(call)).toContain(`${SMALL_BYTES_MAX} bytes on this connection`);
});

test("an answer of any size is sent while there is room", () => {
  const unsent = new UnsentAnswers(LIMITS);
  expect(unsent.add(new FakeCall("one"), 10 * LIMITS.unsentBytesMax)).toBe(true);
  expect(unsent.add(new FakeCall("two"), ANSWER)).toBe(false);
});

test("what is made in one turn is bounded, and clients take turns", async () => {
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

test("of calls that are cancelled nothing is kept, whether they wait, are sent, or are over", async () => {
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

test("a client that leaves while all its requests wait is forgotten", async () => {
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

test("small answers are not counted", () => {
  const unsent = new UnsentAnswers(LIMITS);
  expect(unsent.add(new FakeCall("one"), COUNTED_BYTES_MIN - 1)).toBe(true);
  expect([unsent.bytes, unsent.size]).toEqual([0, 0]);
});
