/** Tests the conversion of remote timestamps to the local clock. */
import * as fc from "fast-check";
import type { Observation } from "@raftarium/observer";
import { message } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { NodeClock } from "./node-clock.ts";
import { toLocalTime } from "./timestamps.ts";

const arbitraryStep = fc.record({
  passesUs: fc.integer({ min: 1, max: 200_000 }),
  does: fc.constantFrom("ping", "send" as const),
  source: fc.constantFrom(1, 2),
  outboundUs: fc.integer({ min: 1, max: 40_000 }),
  returnUs: fc.integer({ min: 1, max: 40_000 }),
});

/** Simulates two hosts whose clocks have different offsets and drift, as seen from a third host. */
class SimulatedHosts {
  readonly #shifts: readonly number[];
  readonly clocks = new Map([1, 2].map((nodeId) => [nodeId, new NodeClock()]));

  constructor(shifts: readonly number[]) {
    this.#shifts = shifts;
    for (const nodeId of [1, 2]) this.ping(nodeId, 0, 20_000, 20_000);
  }

  read(nodeId: number, nowUs: number): number {
    return Math.round(nowUs * (nodeId === 1 ? 1.0001 : 0.9999)) + (this.#shifts[nodeId - 1] ?? 0);
  }

  ping(nodeId: number, nowUs: number, outboundUs: number, returnUs: number): void {
    const remoteUs = this.read(nodeId, nowUs + outboundUs);
    this.clocks.get(nodeId)?.addSample(nowUs, remoteUs, nowUs + outboundUs + returnUs);
  }

  /** Returns the send and receive observations of one message, each in its node's own time. */
  send(source: number, nowUs: number, tookUs: number): readonly [Observation, Observation] {
    const target = 3 - source;
    const stamp = { incarnation: 1, sequence: 1 };
    const sentAtUs = this.read(source, nowUs);
    const receivedAtUs = this.read(target, nowUs + tookUs);
    const flight = message(source, target);
    const received = { kind: "message-received", ...flight, sentAtUs } as const;
    return [
      { nodeId: source, ...stamp, timeUs: sentAtUs, body: { kind: "message-sent", ...flight } },
      { nodeId: target, ...stamp, timeUs: receivedAtUs, body: received },
    ];
  }
}

test("after conversion, no message arrives before it was sent and timestamps stay within the error bound", async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.integer({ min: 0, max: 1e12 }), { minLength: 2, maxLength: 2 }),
      fc.array(arbitraryStep, { maxLength: 60 }),
      (shifts, steps) => {
        const hosts = new SimulatedHosts(shifts);
        const clockOf = (nodeId: number) => hosts.clocks.get(nodeId);
        let nowUs = 100_000;
        for (const { passesUs, does, source, outboundUs, returnUs } of steps) {
          nowUs += passesUs;
          if (does === "ping") {
            hosts.ping(source, nowUs, outboundUs, returnUs);
            nowUs += outboundUs + returnUs;
            continue;
          }
          const [sent, received] = hosts
            .send(source, nowUs, outboundUs)
            .map((each) => toLocalTime(each, clockOf)) as [Observation, Observation];
          expect(received.timeUs).toBeGreaterThanOrEqual(sent.timeUs);
          expect(received.body).toHaveProperty("sentAtUs", sent.timeUs);
          nowUs += outboundUs;
        }
        // After one fast round trip, the clock offset is known well enough that a converted
        // timestamp is within the reported error bound.
        hosts.ping(1, nowUs, 100, 100);
        nowUs += 100_000;
        const [last] = hosts.send(1, nowUs, 100);
        const errorUs = Math.abs(toLocalTime(last, clockOf).timeUs - nowUs);
        expect(errorUs).toBeLessThan((clockOf(1)?.errorUs ?? 0) + 100);
      },
    ),
  );
});

test("the clock offset is reset when the remote host reboots", () => {
  const clock = new NodeClock();
  clock.addSample(1_000_000, 900_000_000, 1_000_200);
  expect(clock.toLocal(900_000_000)).toBe(1_000_100);
  expect(clock.errorUs).toBe(100);
  clock.addSample(5_000_000, 30_000, 5_000_400);
  expect(clock.toLocal(30_000)).toBe(5_000_200);
  expect(clock.toLocal(31_000)).toBe(5_001_200);
});
