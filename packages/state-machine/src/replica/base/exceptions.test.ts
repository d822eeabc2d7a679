/** Tests which exceptions of a state machine are counted and reported. */
import { expect, test } from "vitest";
import { ExceptionMonitor } from "./exceptions.ts";

function createMonitor() {
  const [clock, reported] = [{ nowMs: 0 }, [] as Error[]];
  const listener = { onBug: (_message: string, error: Error) => void reported.push(error) };
  return { clock, reported, monitor: new ExceptionMonitor([listener], () => clock.nowMs) };
}

const createBug = (name: string): Error => new ReferenceError(`${name} is not defined`);

test("a deliberate rejection is no bug", () => {
  const { monitor, reported } = createMonitor();
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  for (const thrown of [new TypeError("expected an id"), "no", undefined, proxy])
    monitor.record("apply", thrown);
  monitor.record("query", new Error("unknown query"));
  expect(monitor.bugCounts).toEqual({ apply: 0, query: 0 });
  expect(reported).toEqual([]);
});

test("every bug is counted, and each minute reports ten different stacks once", () => {
  const { monitor, reported, clock } = createMonitor();
  const bugs = Array.from({ length: 20 }, (_item, at) => createBug(`x${at}`));
  for (const bug of bugs)
    for (const source of ["apply", "query"] as const) monitor.record(source, bug);
  expect(monitor.bugCounts).toEqual({ apply: 20, query: 20 });
  expect(reported.map(({ stack }) => stack)).toEqual(bugs.slice(0, 10).map(({ stack }) => stack));
  clock.nowMs += 60_000;
  monitor.record("apply", bugs[0]);
  expect(reported).toHaveLength(11);
});

test("a report omits the other fields of the error, and cuts a long message", () => {
  const { monitor, reported } = createMonitor();
  const message = `Cannot read properties of undefined (reading '${"x".repeat(1_000_000)}')`;
  monitor.record("apply", Object.assign(new TypeError(message), { order: {} }));
  expect(Object.keys(reported[0]!)).toEqual([]);
  expect(reported[0]!.stack!.length).toBeLessThan(10_000);
});
