import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import {
  EMPTY_VIEW,
  createFold,
  type Observation,
  type ObservationBody,
} from "@raftarium/observer";
import { committed, cut, health, links, message, role, viewOf } from "@raftarium/observer/testing";
import { openRecording, recordingFile } from "@raftarium/recording/file";
import { ObservationStream, type Batch } from "./observation-stream.ts";

const nowUs = () => Number(process.hrtime.bigint() / 1_000n);
let stream: ObservationStream | undefined;

afterEach(() => {
  stream?.close();
});

/** Node 1 says so now. */
function stamped(sequence: number, body: ObservationBody): Observation {
  return { nodeId: 1, incarnation: 1, sequence, timeUs: nowUs(), body };
}

const elected = () => stamped(1, role("leader", 7, { leaderId: 1 }));

function commits(from: number, to: number): Observation[] {
  return Array.from({ length: to - from + 1 }, (_, at) => stamped(from + at, committed(from + at)));
}

function observationsIn(read: IteratorResult<Batch, void>): readonly Observation[] {
  return read.value?.observations ?? [];
}

async function shown(target: ObservationStream, condition: () => boolean): Promise<void> {
  await new Promise<void>((resolve) => {
    target.onChange(() => {
      if (condition()) resolve();
    });
  });
}

test("a reader that comes late gets the present state first, then what happens", async () => {
  stream = new ObservationStream({ nowUs });
  const view = () => (stream as ObservationStream).view();
  stream.emit(0, 1, { kind: "speed-changed", speed: 0.05, frozen: true });
  stream.emit(0, 1, links(cut(1, 2)));
  stream.emit(1, 1, health("running"));
  const flight = { ...message(2, 1), sentAtUs: nowUs() - 1_000, dueAtUs: 0 };
  const arriving = stamped(10, { kind: "message-arriving", ...flight });
  stream.receive(1, [elected(), ...commits(2, 9), arriving]);
  await shown(stream, () => view().messages.size === 1);

  const ending = new AbortController();
  const fold = createFold(EMPTY_VIEW);
  let batches = 0;
  for await (const { observations } of stream.subscribe(ending.signal)) {
    for (const observation of observations) fold.apply(observation);
    batches += 1;
    if (batches === 1) {
      expect(fold.snapshot()).toMatchObject({ speed: 0.05, frozen: true, lostCount: 0 });
      expect(fold.snapshot().links).toEqual(view().links);
      expect(fold.snapshot().messages).toEqual(view().messages);
      expect(fold.snapshot().nodes[0]).toMatchObject({
        health: "running",
        role: "leader",
        term: 7,
        commitIndex: 9,
      });
      stream.receive(1, commits(11, 11));
    } else if (fold.snapshot().nodes[0]?.commitIndex === 11) ending.abort();
  }
  // Its own sequence was carried on: nothing seems to be missing.
  expect(fold.snapshot().lostCount).toBe(0);
});

test("a slow reader loses, hears how many, and gets the present state again", async () => {
  stream = new ObservationStream({ nowUs, backlogMax: 100 });
  const view = () => (stream as ObservationStream).view();
  stream.emit(1, 1, health("running"));
  const ending = new AbortController();
  const reader = stream.subscribe(ending.signal)[Symbol.asyncIterator]();
  await reader.next();

  stream.receive(1, [elected(), ...commits(2, 500)]);
  await shown(stream, () => view().nodes[0]?.commitIndex === 500);
  const late = await reader.next();
  const batch = observationsIn(late);
  expect(batch[0]).toMatchObject({ nodeId: 0, body: { kind: "gap", droppedCount: 501 } });
  expect(viewOf(batch).nodes[0]?.commitIndex).toBe(500);

  // It keeps up again: nothing more is lost.
  stream.receive(1, commits(501, 501));
  const next = await reader.next();
  expect(observationsIn(next)).toHaveLength(1);
  ending.abort();
  expect(await reader.next()).toMatchObject({ done: true });
});

test("a reader that leaves while it waits is let go", async () => {
  stream = new ObservationStream({ nowUs });
  const ending = new AbortController();
  const reader = stream.subscribe(ending.signal)[Symbol.asyncIterator]();
  await reader.next();
  const waiting = reader.next();
  ending.abort();
  expect(await waiting).toMatchObject({ done: true });
});

test("what is recorded is bounded, and still leads to the present without a loss", async () => {
  stream = new ObservationStream({ nowUs, openChunksMax: 1 });
  const view = () => (stream as ObservationStream).view();
  stream.emit(1, 1, health("running"));
  stream.receive(1, [elected(), ...commits(2, 9_999)]);
  await shown(stream, () => view().nodes[0]?.commitIndex === 9_999);
  const recorded = stream.recorded();
  expect(recorded.length).toBeLessThan(5_000);
  const { lostCount, nodes } = viewOf(recorded);
  expect(lostCount).toBe(0);
  expect(nodes[0]).toMatchObject({ health: "running", term: 7, commitIndex: 9_999 });
});

test("what was recorded before a reader, and what it reads, are all that was recorded", async () => {
  stream = new ObservationStream({ nowUs, openChunksMax: 1 });
  const view = () => (stream as ObservationStream).view();
  const violation = { invariant: "election safety", explanation: "two lead term 2" };
  stream.emit(0, 1, { kind: "invariant-violated", ...violation });
  stream.emit(1, 1, health("running"));
  stream.receive(1, [elected(), ...commits(2, 6_000)]);
  await shown(stream, () => view().nodes[0]?.commitIndex === 6_000);

  const ending = new AbortController();
  const reader = stream.subscribe(ending.signal)[Symbol.asyncIterator]();
  const { place } = (await reader.next()).value as Batch;
  const since: Observation[] = [];
  for (let index = 6_001; index <= 6_010; index += 1) {
    stream.receive(1, commits(index, index));
    since.push(...observationsIn(await reader.next()));
  }
  ending.abort();

  expect(place?.recordedCount).toBe(6_002);
  expect(stream.recordedCount()).toBe(6_012);
  const before = stream.recorded(place?.recordedCount);
  expect([...before, ...since]).toEqual(stream.recorded());
  const { nodes, violations } = viewOf([...before, ...since]);
  expect(nodes[0]).toMatchObject({ commitIndex: 6_010, lostCount: 0 });
  // Let go long ago, and not forgotten.
  expect(violations).toMatchObject([violation]);
  expect(stream.recorded(5)).toEqual([]);

  // Packed, nothing is let go: it reaches back to the first.
  const packed = async (untilCount: number) => {
    const chunks = await (stream as ObservationStream).packed(untilCount);
    const file = new Uint8Array(Buffer.concat(await recordingFile(chunks, 1)));
    return (await openRecording(file, (count) => count)).observations;
  };
  const all = await packed(6_012);
  expect(all).toHaveLength(6_012);
  expect(all.slice(-10)).toEqual(since);
  expect(await packed(6_002)).toEqual(all.slice(0, 6_002));
  expect(await packed(5)).toEqual(all.slice(0, 5));
});

test("while nothing happens, a reader hears at least twice a minute that the stream goes on", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  stream = new ObservationStream({ nowUs });
  const ending = new AbortController();
  const reader = stream.subscribe(ending.signal);
  await reader.next();
  for (const _ of [1, 2]) {
    const next = reader.next();
    await vi.advanceTimersByTimeAsync(30_000);
    expect(await next).toEqual({ done: false, value: { observations: [], place: null } });
  }
  const last = reader.next();
  ending.abort();
  expect((await last).done).toBe(true);
  expect(vi.getTimerCount()).toBe(0);
});
