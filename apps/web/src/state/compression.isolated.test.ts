/** Tests for chunk compression in a worker. */
import { getEventListeners } from "node:events";
import { createChunker, type Chunk } from "@raftarium/observer";
import { compressChunk } from "@raftarium/recording";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import type { CompressionMessage } from "./compression.ts";

/**
 * The version of each keyframe posted to the worker, or undefined where the keyframe was omitted.
 */
let copied: (number | undefined)[] = [];
const workers: EventTarget[] = [];

/** A fake `Worker` that runs the real worker module on the test's thread. */
class FakeWorker extends EventTarget {
  constructor() {
    super();
    workers.push(this);
    vi.stubGlobal("postMessage", (data: unknown) =>
      this.dispatchEvent(new MessageEvent("message", { data })),
    );
  }
  postMessage(message: CompressionMessage): void {
    if (message !== "all" && "keyframe" in message) copied.push(message.keyframe?.version);
    const data = structuredClone(message);
    void started.then(() => onMessage(new MessageEvent("message", { data })));
  }
}

let onMessage: (event: MessageEvent) => void = () => {};
let started: Promise<unknown>;

beforeAll(() => {
  vi.stubGlobal("Worker", FakeWorker);
  vi.stubGlobal("document", { visibilityState: "visible" });
  vi.stubGlobal(
    "addEventListener",
    (_: string, listener: typeof onMessage) => (onMessage = listener),
  );
  started = import("./compression-worker.ts");
});
afterAll(() => {
  vi.unstubAllGlobals();
});

/** Returns three consecutive chunks of a recording. */
function chunksFrom(fromUs: number): readonly Chunk[] {
  const chunks: Chunk[] = [];
  const chunker = createChunker({
    chunkSize: 500,
    onChunk: (chunk) => void chunks.push(chunk),
  });
  for (let at = 1; at <= 1501; at += 1) {
    chunker.append({
      nodeId: 1 + (at % 3),
      incarnation: 1,
      sequence: at,
      timeUs: fromUs + at,
      body: { kind: "commit-advanced", commitIndex: at },
    });
  }
  return chunks;
}

test("the compression worker receives one keyframe for consecutive chunks and compresses each correctly", async () => {
  const { createCompressor } = await import("./compression.ts");
  const [one, other] = [createCompressor(), createCompressor()];
  const [ours, theirs] = [chunksFrom(1000), chunksFrom(5000)];
  const [a, b, c] = ours as [Chunk, Chunk, Chunk];
  const [x, y] = theirs as [Chunk, Chunk];
  const packed = await Promise.all([one(a), one(b), other(x), other(y), one(c)]);
  expect(packed).toEqual(await Promise.all([a, b, x, y, c].map((chunk) => compressChunk(chunk))));
  // The keyframe is sent again after a chunk of another recording.
  expect(copied).toEqual([0, undefined, 0, undefined, 1000]);
  for (const type of ["message", "error"]) expect(getEventListeners(workers[0]!, type)).toEqual([]);
});
