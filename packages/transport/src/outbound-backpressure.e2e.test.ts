/** Tests the queueing and backpressure of OutboundStream. */
import type { Envelope, Message } from "@raftarium/node";
import { beforeEach, expect, test } from "vitest";
import type { Frame } from "@raftarium/protocol";
import type { FrameSink } from "./call.ts";
import { hello } from "./testing/raw-client.ts";
import { OutboundStream } from "./outbound-backpressure.ts";
import { append, envelope, heartbeat, snapshotChunk, vote } from "@raftarium/node/testing";

/** A sink that lets the test control when it is full and when each write completes. */
class FakeSink implements FrameSink {
  readonly written: number[] = [];
  readonly callbacks: (() => void)[] = [];
  readonly sentBytes = 0;
  full = false;
  #onDrain: (() => void) | null = null;

  write(frame: Frame, written: () => void): boolean {
    if (frame.kind === "envelope") {
      this.written.push(frame.envelope.sequence);
    }
    this.callbacks.push(written);
    return !this.full;
  }

  on(_event: "drain", listener: () => void): void {
    this.#onDrain = listener;
  }

  off(_event: "drain", listener: () => void): void {
    if (this.#onDrain === listener) this.#onDrain = null;
  }

  drain(): void {
    this.full = false;
    this.#onDrain?.();
  }
}

let sink: FakeSink;
let outbound: OutboundStream;
let lost: Envelope[];

beforeEach(() => {
  sink = new FakeSink();
  lost = [];
  outbound = new OutboundStream(
    { messagesMax: 100, bytesMax: 10_000_000 },
    {
      hello: () => hello(),
      onSent: () => undefined,
      onDropped: (dropped) => lost.push(dropped),
      isObserved: () => false,
    },
  );
});

function send(...envelopes: Envelope[]): number[] {
  for (const one of envelopes) outbound.send(one);
  return envelopes.map(({ sequence }) => sequence);
}

test("a new stream is written to even if the previous one was full when it broke", () => {
  outbound.attach(sink);
  sink.full = true;
  send(envelope(vote()), envelope(vote()));
  outbound.close();
  sink = new FakeSink();
  outbound.attach(sink);
  expect(send(envelope(vote()))).toEqual(sink.written);
});

test("a full stream is not written to until it drains", () => {
  outbound.attach(sink);
  sink.full = true;
  const [first = 0, second = 0, third = 0] = send(
    envelope(vote()),
    envelope(vote()),
    envelope(vote()),
  );
  expect(sink.written).toEqual([first]);
  expect(outbound.queue.length).toBe(2);
  sink.drain();
  expect(sink.written).toEqual([first, second, third]);
});

test("writing pauses while too many bytes are unflushed, even if the stream accepts more", () => {
  outbound.attach(sink);
  const sequences = send(...Array.from({ length: 5 }, () => envelope(append([100_000]))));
  expect(sink.written).toEqual(sequences.slice(0, 3));
  sink.callbacks.shift()?.();
  expect(sink.written).toEqual(sequences.slice(0, 4));
});

test("only one snapshot chunk is in flight at a time, and other messages overtake the queued chunks", () => {
  outbound.attach(sink);
  const [first = 0, second = 0, ballot = 0] = send(
    envelope(snapshotChunk(0, 1000)),
    envelope(snapshotChunk(1000, 1000)),
    envelope(vote()),
  );
  expect(sink.written).toEqual([first, ballot]);
  sink.callbacks[0]?.();
  expect(sink.written).toEqual([first, ballot, second]);
});

test("a message that only announces a new commit index is held until flushed, and is dropped if the stream closes", () => {
  outbound.attach(sink);
  const notice = (leaderCommit: number) => envelope({ ...heartbeat(), leaderCommit } as Message);
  const [first = 0, second = 0] = send(notice(0), notice(1));
  expect(sink.written).toEqual([first]);
  outbound.flushCommitNotice();
  expect(sink.written).toEqual([first, second]);
  const last = notice(2);
  send(last);
  outbound.close();
  expect(lost).toEqual([last]);
});

test("without a stream, messages are dropped unless a connection attempt is in progress", () => {
  send(envelope(vote()));
  expect(lost).toHaveLength(1);
  outbound.wait();
  const [waiting = 0] = send(envelope(vote()));
  expect(lost).toHaveLength(1);
  outbound.attach(sink);
  expect(sink.written).toEqual([waiting]);
});

test("queued messages are dropped when the stream closes, and the next stream starts with a clean state", () => {
  outbound.attach(sink);
  send(...Array.from({ length: 4 }, () => envelope(append([100_000]))));
  sink.full = true;
  outbound.close();
  expect(lost).toHaveLength(1);
  const late = sink.callbacks;
  const next = new FakeSink();
  outbound.attach(next);
  for (const callback of late) callback();
  const sequences = send(...Array.from({ length: 4 }, () => envelope(append([100_000]))));
  expect(next.written).toEqual(sequences.slice(0, 3));
  sink.drain();
  expect(next.written).toEqual(sequences.slice(0, 3));
});
