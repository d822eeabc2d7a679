/** Tests single-stepping of a frozen node's clock and timer. */
import type { ObservationBody } from "@raftarium/observer";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { NodeStepper } from "./stepping.ts";
import { TickSource } from "@raftarium/services";
import { NODE_LOOP } from "@raftarium/system/event-loop";

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

/** Creates a fake node whose timer expires every `timeoutTicks` ticks. */
function scripted(timeoutTicks: number, leaseReads = false) {
  const observed: ObservationBody[] = [];
  let left = timeoutTicks;
  let ended = 0;
  let campaigns = 0;
  const node = {
    tick() {
      left -= 1;
      if (left > 0) return;
      left = timeoutTicks;
      ended += 1;
    },
    campaign: () => (campaigns += 1),
    waitsFor: () => ({ timerTicks: left, writes: false }),
    basicStatus: () => ({ role: "follower" }) as never,
    observe: (body: ObservationBody) => observed.push(body),
  };
  const advance = (count: number): void => {
    for (let tick = 0; tick < count; tick += 1) node.tick();
  };
  const ticks = new TickSource({
    loop: NODE_LOOP,
    tickMs: 10,
    onTick: advance,
    onElapsed: advance,
    ticksUntilDue: () => left,
    onTickUs() {},
  });
  const gate = { step: () => true, pass() {}, deliverRelayed() {}, delayedEvents: () => [] };
  const stepping = new NodeStepper({
    node,
    ticks,
    gate,
    leaseReads,
    isFrozen: () => true,
    isDiskDelayed: () => false,
  });
  const leftUs = () => {
    stepping.reportTimer(true);
    const last = observed.at(-1);
    return last?.kind === "timer-held" ? last.leftUs : undefined;
  };
  return { stepping, ticks, leftUs, ended: () => ended, campaigns: () => campaigns };
}

describe("frozen time", () => {
  test("freezing the clock repeatedly preserves the elapsed fraction of a tick", () => {
    const { ticks, leftUs, ended } = scripted(3);
    for (let times = 0; times < 4; times += 1) {
      ticks.set(1, false);
      vi.advanceTimersByTime(6);
      ticks.set(1, true);
      vi.advanceTimersByTime(60_000);
    }
    expect(ended()).toBe(0);
    expect(leftUs()).toBe(6000);
  });

  test("a time step advances a frozen clock by exactly the requested amount", () => {
    const { stepping, leftUs, ended } = scripted(3);
    stepping.pass(29_999);
    expect([leftUs(), ended()]).toEqual([1, 0]);
    stepping.pass(1);
    expect([leftUs(), ended()]).toEqual([30_000, 1]);
  });
});

describe("fireTimer", () => {
  test("firing the timer advances the node's clock until the timer expires", () => {
    const { stepping, ended, campaigns } = scripted(7);
    expect(stepping.fireTimer()).toBe(true);
    expect([ended(), campaigns()]).toEqual([1, 0]);
  });

  test("with lease reads, firing a follower's timer starts a campaign without advancing its clock", () => {
    const { stepping, ended, campaigns } = scripted(7, true);
    stepping.fireTimer();
    expect([ended(), campaigns()]).toEqual([0, 1]);
  });
});
