/** Tests subscriptions to the observation stream, and its recording. */
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import {
  EMPTY_VIEW,
  createFold,
  type Observation,
  type ObservationBody,
} from "@raftarium/observer";
import { committed, cut, health, links, message, role, viewOf } from "@raftarium/observer/testing";
import { openRecording, recordingFile } from "@raftarium/recording/file";
import { ObservationStream, type StreamBatch } from "./observation-stream.ts";

const nowUs = () => Number(process.hrtime.bigint() / 1_000n);
let stream: ObservationStream | undefined;

afterEach(() => {
  stream?.close();
});

/** Creates an observation of node 1 with the current time. */
function stamped(sequence: number, body: ObservationBody): Observation {
  return { nodeId: 1, incarnation: 1, sequence, timeUs: nowUs(), body };
}

const elected = () => stamped(1, role("leader", 7, { leaderId: 1 }));

function commits(from: number, to: number): Observation[] {
  return Array.from({ length: to - from + 1 }, (_, at) => stamped(from + at, committed(from + at)));
}

function observationsIn(read: IteratorResult<StreamBatch, void>): readonly Observation[] {
  return read.value?.observations ?? [];
}

async function waitForView(target: ObservationStream, condition: () => boolean): Promise<void> {
  await new Promise<void>((resolve) => {
    target.onChange(() => {
      if (condition()) resolve();
    });
  });
}

test("a late subscriber receives the current state first and then live observations", async () => {
  stream = new ObservationStream({ nowUs });
  const view = () => (stream as ObservationStream).view();
  stream.emit(0, 1, { kind: "speed-changed", speed: 0.05, frozen: true });
  stream.emit(0, 1, links(cut(1, 2)));
  stream.emit(1, 1, health("running"));
  const flight = { ...message(2, 1), sentAtUs: nowUs() - 1_000, dueAtUs: 0 };
  const arriving = stamped(10, { kind: "message-arriving", ...flight });
  stream.receive(1, [elected(), ...commits(2, 9), arriving]);
  await waitForView(stream, () => view().messages.size === 1);

  const abort = new AbortController();
  const fold = createFold(EMPTY_VIEW);
  let batches = 0;
  for await (const { observations } of stream.subscribe(abort.signal)) {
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
    } else if (fold.snapshot().nodes[0]?.commitIndex === 11) abort.abort();
  }
  // The observations that describe the initial state continue the node's sequence numbers, so none
  // counts as lost.
  expect(fold.snapshot().lostCount).toBe(0);
});

test("a slow subscriber receives a gap with the dropped count and then the current state", async () => {
  stream = new ObservationStream({ nowUs, backlogMax: 100 });
  const view = () => (stream as ObservationStream).view();
  stream.emit(1, 1, health("running"));
  const abort = new AbortController();
  const subscriber = stream.subscribe(abort.signal)[Symbol.asyncIterator]();
  await subscriber.next();

  stream.receive(1, [elected(), ...commits(2, 500)]);
  await waitForView(stream, () => view().nodes[0]?.commitIndex === 500);
  const late = await subscriber.next();
  const batch = observationsIn(late);
  expect(batch[0]).toMatchObject({ nodeId: 0, body: { kind: "gap", droppedCount: 501 } });
  expect(viewOf(batch).nodes[0]?.commitIndex).toBe(500);

  // The subscriber has caught up, so nothing more is dropped.
  stream.receive(1, commits(501, 501));
  const next = await subscriber.next();
  expect(observationsIn(next)).toHaveLength(1);
  abort.abort();
  expect(await subscriber.next()).toMatchObject({ done: true });
});

test("a waiting subscription ends when its signal aborts", async () => {
  stream = new ObservationStream({ nowUs });
  const abort = new AbortController();
  const subscriber = stream.subscribe(abort.signal)[Symbol.asyncIterator]();
  await subscriber.next();
  const waiting = subscriber.next();
  abort.abort();
  expect(await waiting).toMatchObject({ done: true });
});

test("the uncompressed recording is bounded and still replays to the current state", async () => {
  stream = new ObservationStream({ nowUs, openChunksMax: 1 });
  const view = () => (stream as ObservationStream).view();
  stream.emit(1, 1, health("running"));
  stream.receive(1, [elected(), ...commits(2, 9_999)]);
  await waitForView(stream, () => view().nodes[0]?.commitIndex === 9_999);
  const recorded = stream.recorded();
  expect(recorded.length).toBeLessThan(5_000);
  const { lostCount, nodes } = viewOf(recorded);
  expect(lostCount).toBe(0);
  expect(nodes[0]).toMatchObject({ health: "running", term: 7, commitIndex: 9_999 });
});

test("what was recorded before a subscription, followed by what the subscriber receives, equals the whole recording", async () => {
  stream = new ObservationStream({ nowUs, openChunksMax: 1 });
  const view = () => (stream as ObservationStream).view();
  const violation = { invariant: "election safety", explanation: "two lead term 2" };
  stream.emit(0, 1, { kind: "invariant-violated", ...violation });
  stream.emit(1, 1, health("running"));
  stream.receive(1, [elected(), ...commits(2, 6_000)]);
  await waitForView(stream, () => view().nodes[0]?.commitIndex === 6_000);

  const abort = new AbortController();
  const subscriber = stream.subscribe(abort.signal)[Symbol.asyncIterator]();
  const { place } = (await subscriber.next()).value as StreamBatch;
  const since: Observation[] = [];
  for (let index = 6_001; index <= 6_010; index += 1) {
    stream.receive(1, commits(index, index));
    since.push(...observationsIn(await subscriber.next()));
  }
  abort.abort();

  expect(place?.recordedCount).toBe(6_002);
  expect(stream.recordedCount()).toBe(6_012);
  const before = stream.recorded(place?.recordedCount);
  expect([...before, ...since]).toEqual(stream.recorded());
  const { nodes, violations } = viewOf([...before, ...since]);
  expect(nodes[0]).toMatchObject({ commitIndex: 6_010, lostCount: 0 });
  // The chunk that contains the violation is no longer returned, but the violation is part of the
  // initial state.
  expect(violations).toMatchObject([violation]);
  expect(stream.recorded(5)).toEqual([]);

  // The compressed recording reaches back to the first observation.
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

test("an idle subscriber receives a keep-alive batch soon, and then at least twice a minute", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  stream = new ObservationStream({ nowUs });
  const abort = new AbortController();
  const subscriber = stream.subscribe(abort.signal);
  await subscriber.next();
  for (const idleMs of [250, 500, 1000, 2000, 4000, 8000, 16_000, 20_000, 20_000]) {
    const next = subscriber.next();
    await vi.advanceTimersByTimeAsync(idleMs);
    expect(await next).toEqual({ done: false, value: { observations: [], place: null } });
  }
  const last = subscriber.next();
  abort.abort();
  expect((await last).done).toBe(true);
  expect(vi.getTimerCount()).toBe(0);
});
