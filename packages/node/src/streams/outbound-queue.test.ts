/** Tests of the ordering and overflow policy of the outbound queue. */
import type { Envelope } from "../ports.ts";
import { beforeEach, expect, test } from "vitest";
import { OutboundQueue, queueLimitsFor } from "./outbound-queue.ts";
import { append, envelope, heartbeat, snapshotChunk, vote } from "../testing/envelopes.ts";

let dropped: Envelope[];
beforeEach(() => {
  dropped = [];
});

function queueOf(messagesMax: number, bytesMax = 1e9): OutboundQueue {
  return new OutboundQueue({ messagesMax, bytesMax }, (lost) => dropped.push(lost));
}

function drain(queue: OutboundQueue): Envelope[] {
  const all: Envelope[] = [];
  for (let next = queue.shift(true); next !== undefined; next = queue.shift(true)) all.push(next);
  return all;
}

test.each([
  [256, 64 * 1024],
  [256, 1024 * 1024],
  [65_536, 256],
])("the queue for a window of %i appends of %i bytes drops none of them", (count, bytes) => {
  const limits = queueLimitsFor({ inflightAppendsMax: count, inflightBytesMax: count * bytes });
  const queue = new OutboundQueue(limits, (lost) => dropped.push(lost));
  const one = envelope(append([bytes]));
  for (let sent = 0; sent < count; sent += 1) queue.push(one);
  queue.push(envelope(heartbeat()));
  expect(dropped.length).toBe(0);
});

test("the outbound queue returns messages in FIFO order", () => {
  const queue = queueOf(10);
  const sent = [envelope(vote()), envelope(append([3])), envelope(heartbeat())];
  for (const one of sent) queue.push(one);
  expect(queue.length).toBe(3);
  expect(drain(queue)).toEqual(sent);
  expect(queue.bytes).toBe(0);
  expect(dropped).toEqual([]);
});

test("a new heartbeat replaces a queued heartbeat", () => {
  const queue = queueOf(10);
  const [old, between, fresh] = [envelope(heartbeat()), envelope(vote()), envelope(heartbeat())];
  for (const one of [old, between, fresh]) queue.push(one);
  expect(dropped).toEqual([old]);
  expect(drain(queue)).toEqual([between, fresh]);
});

test("above the message limit, the queue drops the oldest append first and votes last", () => {
  const queue = queueOf(2);
  const [ballot, first, second] = [envelope(vote()), envelope(append([1])), envelope(append([1]))];
  for (const one of [ballot, first, second]) queue.push(one);
  expect(dropped).toEqual([first]);
  const late = [envelope(vote()), envelope(vote())];
  for (const one of late) queue.push(one);
  expect(dropped).toEqual([first, second, ballot]);
  expect(drain(queue)).toEqual(late);
});

test("above the byte limit, the queue drops only as many messages as necessary", () => {
  const queue = queueOf(100, 3000);
  const sent = Array.from({ length: 10 }, () => envelope(append([900])));
  for (const one of sent) queue.push(one);
  expect(queue.bytes).toBeLessThanOrEqual(3000);
  expect(dropped).toEqual(sent.slice(0, 7));
  expect(drain(queue)).toEqual(sent.slice(7));
  expect(queue.bytes).toBe(0);
});

test("snapshot chunks yield to other messages but are not starved", () => {
  const queue = queueOf(100);
  const chunk = envelope(snapshotChunk(0, 10));
  queue.push(chunk);
  for (let count = 0; count < 20; count += 1) queue.push(envelope(vote()));
  const order = drain(queue);
  expect(order).toHaveLength(21);
  expect(order.indexOf(chunk)).toBe(8);
});

test("the outbound queue withholds a snapshot chunk while the previous chunk is being written", () => {
  const queue = queueOf(100);
  queue.push(envelope(snapshotChunk(0, 10)));
  expect(queue.shift(false)).toBeUndefined();
  expect(queue.shift(true)).toBeDefined();
});

test("the queue for a small window still holds 4,096 messages and 32 MiB", () => {
  const limits = { messagesMax: 4096, bytesMax: 32 * 1024 * 1024 };
  expect(queueLimitsFor({ inflightAppendsMax: 1 })).toEqual(limits);
});
