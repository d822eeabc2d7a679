/** Tests for the message latency estimate of a recording. */
import type { ObservationBody } from "@raftarium/observer";
import { message, createObservationStamper } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { createUiRecording } from "./recording.ts";

test("the latency estimate ignores time spent frozen and scales with the speed", () => {
  const recording = createUiRecording();
  const emit = createObservationStamper();
  const push = (timeMs: number, body: ObservationBody): void =>
    recording.append(emit(1, body, 1, timeMs * 1000));
  const receive = (sentAtMs: number, timeMs: number): void =>
    push(timeMs, {
      kind: "message-received",
      ...message(2, 1, timeMs + sentAtMs),
      sentAtUs: sentAtMs * 1000,
    });
  push(1000, { kind: "speed-changed", speed: 1 / 20, frozen: false });
  receive(1000, 1300);
  push(1400, { kind: "speed-changed", speed: 1 / 20, frozen: true });
  // These messages are delivered manually while the cluster is frozen.
  receive(1350, 9000);
  receive(5000, 9000);
  push(10_000, { kind: "speed-changed", speed: 1 / 20, frozen: false });
  receive(9500, 10_100);
  expect(recording.flightUs()).toBe(300_000);
  push(11_000, { kind: "speed-changed", speed: 1, frozen: false });
  expect(recording.flightUs()).toBeCloseTo(15_000);
});
