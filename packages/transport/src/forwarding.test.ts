/** Tests how the leader batches its responses to forwarded requests. */
import { expect, test, vi } from "vitest";
import type { FrameSink } from "./call.ts";
import { ResponseBatcher } from "./forwarding.ts";

const MIB = 2 ** 20;

/** Queues responses of the given sizes for a sink that finishes a write only when the test says so. */
function queueResponses(...sizes: number[]) {
  const frames: number[][] = [];
  const finishWrite: (() => void)[] = [];
  const sentIds: number[] = [];
  const sink: FrameSink = {
    sentBytes: 0,
    write(frame, written) {
      if (frame.kind === "answers") frames.push(frame.answers.map(({ id }) => id));
      finishWrite.push(written!);
      return true;
    },
  };
  const batcher = new ResponseBatcher(sink, 1);
  batcher.expect(sizes.length);
  for (const [id, size] of sizes.entries()) {
    const response = { id, code: 0, details: "", message: new Uint8Array(size), headers: [] };
    batcher.add(response, () => sentIds.push(id));
  }
  return { batcher, frames, finishWrite, sentIds };
}

test("a large response gets its own frame, and counts as sent only once that frame is written", () => {
  const { batcher, frames, finishWrite, sentIds } = queueResponses(9, 9, MIB / 2, 9);
  batcher.flush();
  expect(frames).toEqual([[0, 1], [2], [3]]);
  finishWrite[0]!();
  expect(sentIds).toEqual([0, 1]);
  finishWrite[1]!();
  expect(sentIds).toEqual([0, 1, 2]);
});

test("a backlog of responses waits outside the stream, and keeps a half-closed stream open", () => {
  const { batcher, frames, finishWrite } = queueResponses(MIB, MIB);
  const end = vi.fn();
  batcher.whenIdle(end);
  batcher.flush();
  expect(frames).toEqual([[0]]);
  expect(end).not.toHaveBeenCalled();
  finishWrite[0]!();
  expect(frames).toEqual([[0], [1]]);
  expect(end).toHaveBeenCalledOnce();
});

test("closing the stream releases each unsent response once", () => {
  const { batcher, frames, finishWrite, sentIds } = queueResponses(MIB, MIB);
  batcher.flush();
  batcher.close();
  finishWrite[0]!();
  expect([frames, sentIds]).toEqual([[[0]], [0, 1]]);
});
