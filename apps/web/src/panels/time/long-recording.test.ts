/** Tests for viewing and searching long recordings whose chunks are compressed. */
import { BLANK_SUMMARY, createChunker, type Chunk } from "@raftarium/observer";
import { compressChunk } from "@raftarium/recording";
import { expect, test, vi } from "vitest";
import { createUiRecording, type UiRecording } from "../../state/recording.ts";
import { viewAt } from "../../state/seek.ts";
import { createTimeline } from "../../state/timeline.ts";
import { createDiagramCache } from "./diagram-cache.ts";
import { searchForMessage } from "./search.ts";

/** The send and receive times of a message, in seconds. */
interface Message {
  readonly sentAt: number;
  /** If omitted, the observation is the send instead of the receipt. */
  readonly receivedAt?: number;
}

/**
 * Builds a recording with one compressed chunk per message. Each message's term equals its send
 * time in seconds.
 */
async function recordingOf(messages: readonly Message[], sampledCount = 0): Promise<UiRecording> {
  const chunks: Chunk[] = [];
  const chunker = createChunker({ chunkSize: 1, onChunk: (chunk) => chunks.push(chunk) });
  for (const [at, { sentAt, receivedAt }] of [...messages, { sentAt: 1000 }].entries()) {
    const id = { source: 1, incarnation: 1, sequence: sentAt };
    const sentAtUs = sentAt * 1_000_000;
    const message = { id, target: 2, message: { ...BLANK_SUMMARY, term: sentAt } };
    const stamp = { incarnation: 1, sequence: at + 1, timeUs: (receivedAt ?? sentAt) * 1_000_000 };
    chunker.append(
      receivedAt === undefined
        ? { ...stamp, nodeId: 1, body: { kind: "message-sent", ...message } }
        : { ...stamp, nodeId: 2, body: { kind: "message-received", ...message, sentAtUs } },
    );
  }
  const packed = await Promise.all(chunks.map((chunk) => compressChunk(chunk)));
  const kept = packed.map(({ summary, bytes }, at) => {
    return { summary: at < sampledCount ? { ...summary, thinnedTimes: 1 } : summary, bytes };
  });
  return createUiRecording(null, { chunks: kept, start: chunker.current().keyframe });
}

function received(count: number): readonly Message[] {
  return Array.from({ length: count }, (_, at) => ({ sentAt: at + 1, receivedAt: at + 1 }));
}

async function found(recording: UiRecording, terms: readonly number[], afterSeconds: number) {
  const isFound = ({ message }: { readonly message: { readonly term: number } }) =>
    terms.includes(message.term);
  const search = searchForMessage(recording, isFound, afterSeconds * 1_000_000);
  for (;;) {
    const { done, value } = search.next();
    if (done)
      return { term: value.flight?.message.term, retainedFrom: value.retainedFromUs / 1_000_000 };
    await new Promise(setImmediate);
  }
}

test("each chunk in a wide viewport is decompressed only once", async () => {
  const recording = await recordingOf(received(30));
  const decompressions = vi.spyOn(globalThis, "DecompressionStream");
  const cache = createDiagramCache();
  const frame = () => cache.between(recording, 0, Infinity);
  await expect.poll(() => frame().isLoading, { interval: 1 }).toBe(false);
  expect(frame().segments).toHaveLength(31);
  expect(decompressions).toHaveBeenCalledTimes(30);
  decompressions.mockRestore();
});

test("a message search covers the whole recording, starting at a given time and wrapping around", async () => {
  const recording = await recordingOf(received(120), 10);
  expect(await found(recording, [12], 120)).toEqual({ term: 12, retainedFrom: 10 });
  expect(await found(recording, [12, 60, 110], 60)).toMatchObject({ term: 110 });
  expect(await found(recording, [12, 60], 60)).toMatchObject({ term: 12 });
  expect(await found(recording, [60], 60)).toMatchObject({ term: 60 });
  expect(await found(recording, [200], 60)).toEqual({ term: undefined, retainedFrom: 10 });
});

test("a message search finds the message that was sent first even if it arrived last", async () => {
  const sent = [{ sentAt: 1 }, { sentAt: 2 }];
  const arrived = [
    { sentAt: 2, receivedAt: 3 },
    { sentAt: 1, receivedAt: 4 },
  ];
  const recording = await recordingOf([...sent, ...arrived]);
  expect(await found(recording, [1, 2], 0)).toMatchObject({ term: 1 });
});

test("viewAt returns the view of an old moment whose chunk must be decompressed", async () => {
  const timeline = createTimeline();
  timeline.open(await recordingOf(received(30)), 0);
  expect((await viewAt(timeline, 5_000_000)).timeUs).toBe(5_000_000);
});
