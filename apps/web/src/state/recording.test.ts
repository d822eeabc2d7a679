/** Tests for the message latency estimate of a recording. */
import { spansToText, type StoryDigest } from "@raftarium/narration";
import { createChunker, type ObservationBody, type Chunk } from "@raftarium/observer";
import {
  configured,
  message,
  createObservationStamper,
  health,
  killed,
  role,
  runningClusterObservations,
  stampObservations,
  type ObservationSpec,
} from "@raftarium/observer/testing";
import { compressChunk } from "@raftarium/recording";
import { retell } from "@raftarium/recording/retell";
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

test.each([
  ["this version", (story: StoryDigest) => story],
  ["version 0.16.0", ({ lines, requests }: StoryDigest) => ({ lines, requests })],
])(
  "a retold recording of %s has the original lines, and skips quiet chunks",
  async (_, toSaved) => {
    const idle = (count: number) =>
      Array.from({ length: count }, (): ObservationSpec => [
        1,
        { kind: "timer-changed", timer: null },
      ]);
    const { configuration } = configured([1, 2, 3]);
    const specs: ObservationSpec[] = [
      ...runningClusterObservations([{ role: "leader" }, { configuration }, {}]),
      [1, health("running", { pid: 2 })],
      [1, killed],
      ...idle(200),
      [2, role("pre-candidate", 1, { why: { kind: "heard-no-leader", ticks: 32 } })],
      ...idle(10),
      [2, role("candidate", 2, { why: { kind: "would-win" } })],
      [2, role("leader", 2, { why: { kind: "won", votes: [2, 3] } })],
      ...idle(200),
      [1, health("starting")],
      ...idle(50),
      [1, health("running")],
      ...idle(200),
      // The removal is proposed in one chunk, and committed in another.
      [2, configured([1, 2], {}, 20)],
      ...idle(10),
      [2, configured([1, 2], {}, 20, true)],
      ...idle(100),
    ];
    const [original, chunks] = [createUiRecording(), [] as Chunk[]];
    const chunker = createChunker({ chunkSize: 10, onChunk: (chunk) => chunks.push(chunk) });
    for (const each of stampObservations(specs, 1000)) {
      original.append(each);
      chunker.append(each);
    }
    const packed = await Promise.all(chunks.map((chunk) => compressChunk(chunk)));
    const reopened = createUiRecording(null, {
      start: chunker.current().keyframe,
      chunks: packed.map(({ bytes, summary }) => ({
        bytes,
        summary: { ...summary, story: toSaved(summary.story!) },
      })),
    });
    for (const each of chunker.current().observations) reopened.append(each);
    let readCount = 0;
    await retell(reopened, () => Promise.resolve(void (readCount += 1)), reopened.storyStore.set);
    const lines = reopened.story.linesAt(reopened.view());
    expect(lines).toEqual(original.story.linesAt(original.view()));
    expect(lines.map(({ title, replay }) => [spansToText(title), replay?.kind])).toEqual([
      ["Node 3 was removed", "membership"],
      ["Node 1 restarted", undefined],
      ["Node 2 won term 2", "election"],
      ["Node 1 crashed as the leader", undefined],
    ]);
    expect(readCount).toBeLessThan(chunks.length / 2);
  },
);
