/** Tests `Subscriptions` with a controlled order of queries, changes and answers. */
import { setImmediate } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { Subscriptions } from "./subscriptions.ts";

function subscribe() {
  const subscriptions = new Subscriptions();
  const pending: ((answer: Uint8Array) => void)[] = [];
  const ask = vi.fn(() => new Promise<Uint8Array>((resolve) => pending.push(resolve)));
  const answers = subscriptions.subscribe({ ask, decode: (bytes) => Promise.resolve(bytes[0]) });
  const whenAsked = () => expect.poll(() => pending.length, { interval: 1 }).toBe(1);
  const answer = async (value: number): Promise<void> => {
    await whenAsked();
    pending.shift()!(Uint8Array.of(value));
  };
  const next = async (): Promise<unknown> => (await answers.next()).value;
  const expectNext = async (value: number): Promise<void> =>
    expect((await Promise.all([next(), answer(value)]))[0]).toBe(value);
  return { change: subscriptions.notify, ask, whenAsked, answer, next, expectNext };
}

test("a change between a query and its answer causes another query", async () => {
  const { change, whenAsked, answer, next, expectNext } = subscribe();
  const first = next();
  await whenAsked();
  change();
  await answer(1);
  expect(await first).toBe(1);
  await expectNext(2);
});

test("a change during a query whose answer is unchanged causes another query", async () => {
  const { change, whenAsked, answer, next, expectNext } = subscribe();
  await expectNext(1);
  const second = next();
  change();
  await whenAsked();
  change();
  await answer(1);
  await answer(2);
  expect(await second).toBe(2);
});

test("changes while the consumer is busy cause one query once it waits again", async () => {
  const { change, ask, expectNext } = subscribe();
  await expectNext(1);
  change();
  change();
  expect(ask).toHaveBeenCalledOnce();
  await expectNext(2);
  expect(ask).toHaveBeenCalledTimes(2);
});

test("a consumer whose own proposal leaves the answer unchanged goes idle", async () => {
  // Without a measured load, the rounds do not pause, so a due query would start in the next turn.
  using _ = vi
    .spyOn(performance, "eventLoopUtilization")
    .mockReturnValue({ active: 0, idle: 0, utilization: 0 });
  const { change, ask, answer, next, expectNext } = subscribe();
  await expectNext(1);
  change();
  const second = next();
  await answer(1);
  for (let turn = 0; turn < 3; turn += 1) await setImmediate();
  expect(ask).toHaveBeenCalledTimes(2);

  change();
  await answer(2);
  expect(await second).toBe(2);
});
