/** Tests splitting an observation stream into chunks. */
import { expect, test } from "vitest";
import { createChunker, createFold, type Chunk } from "./index.ts";
import { committed, createObservationStamper } from "./testing/index.ts";

test("folding a chunk yields the next chunk's keyframe, even if timestamps are out of order", () => {
  const emit = createObservationStamper();
  const chunks: Chunk[] = [];
  const chunker = createChunker({ chunkSize: 10, onChunk: (chunk) => chunks.push(chunk) });
  for (let index = 1; index <= 95; index += 1) {
    // Node 2's observations arrive late but keep their original timestamps.
    const atUs = (index - (index % 2) * 3) * 1000;
    chunker.append(emit(1 + (index % 2), committed(index), 1, atUs));
  }
  chunks.push(chunker.current());
  expect(chunks.map(({ observations }) => observations.length)).toEqual([
    ...Array.from({ length: 9 }, () => 10),
    5,
  ]);
  for (const [at, { keyframe, observations }] of chunks.entries()) {
    const folding = createFold(keyframe);
    for (const observation of observations) folding.apply(observation);
    expect(folding.snapshot()).toEqual(chunks[at + 1]?.keyframe ?? chunker.view());
  }
});
