/** Tests for the message latency estimate of a recording. */
import { spansToText } from "@raftarium/narration";
import { createChunker, type ObservationBody, type Chunk } from "@raftarium/observer";
import {
  message,
  createObservationStamper,
  health,
  killed,
  runningClusterObservations,
  stampObservations,
  type ObservationSpec,
} from "@raftarium/observer/testing";
import { compressChunk } from "@raftarium/recording";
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

test("the story of chunks that are not replayed keeps their faults, and has one line for a load", async () => {
  const load = Array.from({ length: 300 }, (_, at): ObservationSpec => [
    1,
    { kind: "request-started", requestId: `load-${at}`, description: "k=v", write: true },
  ]);
  const chunks: Chunk[] = [];
  const chunker = createChunker({ chunkSize: 50, onChunk: (chunk) => chunks.push(chunk) });
  const faults: ObservationSpec[] = [
    [2, health("running", { pid: 2 })],
    [2, killed],
    [2, health("starting")],
    [2, health("running")],
  ];
  for (const each of stampObservations(
    [...runningClusterObservations([{}, {}]), ...faults, ...load],
    1000,
  ))
    chunker.append(each);
  const { keyframe: start, observations } = chunker.current();
  const recording = createUiRecording(null, {
    start,
    chunks: await Promise.all(chunks.map((chunk) => compressChunk(chunk))),
  });
  for (const each of observations) recording.append(each);
  expect(recording.story.linesAt(recording.view()).map(({ title }) => spansToText(title))).toEqual([
    "300 requests from other clients",
    "Some earlier lines are missing. All events has more.",
    "Node 2 restarted",
    "Node 2 crashed",
  ]);
  expect(recording.story.listedRequests(recording.view())).toEqual([]);
});
