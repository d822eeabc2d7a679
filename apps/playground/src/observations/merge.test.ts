/** Tests the causal merge of observation streams. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { messageKey, type Observation, type ObservationBody } from "@raftarium/observer";
import { committed, message } from "@raftarium/observer/testing";
import { PLAYGROUND_STREAM_ID, ObservationMerger } from "./merge.ts";

const options = { windowUs: 50_000, waitUsMax: 150_000 };

const stamped = (nodeId: number, timeUs: number, body: ObservationBody): Observation => {
  return { nodeId, incarnation: 1, sequence: 0, timeUs, body };
};

const send = (source: number, sequence: number, target: number, timeUs: number): Observation =>
  stamped(source, timeUs, { kind: "message-sent", ...message(source, target, sequence) });

function receive(sent: Observation, timeUs: number): Observation {
  if (sent.body.kind !== "message-sent") throw new Error("expected a send");
  const received = { ...sent.body, kind: "message-received", sentAtUs: sent.timeUs } as const;
  return stamped(received.target, timeUs, received);
}

const commit = (nodeId: number, commitIndex: number, timeUs: number): Observation =>
  stamped(nodeId, timeUs, committed(commitIndex));

function kinds(released: readonly Observation[]): string[] {
  return released.map(({ nodeId, body }) => `${nodeId} ${body.kind}`);
}

test("the merge releases observations in time order once the window has passed", () => {
  const merge = new ObservationMerger(options);
  merge.push(2, commit(2, 1, 1_000), 1_000);
  merge.push(1, commit(1, 1, 500), 1_500);
  expect(merge.take(50_400)).toEqual([]);
  expect(kinds(merge.take(50_500))).toEqual(["1 commit-advanced"]);
  expect(kinds(merge.take(51_000))).toEqual(["2 commit-advanced"]);
  expect(merge.size()).toBe(0);
});

test("a receive event blocks its stream until the matching send event is released", () => {
  const merge = new ObservationMerger(options);
  const sent = send(1, 1, 2, 1_000);
  merge.push(1, commit(1, 1, 900), 900);
  merge.push(2, receive(sent, 2_000), 2_000);
  merge.push(2, commit(2, 1, 3_000), 3_000);
  merge.push(3, commit(3, 1, 4_000), 4_000);
  expect(kinds(merge.take(100_000))).toEqual(["1 commit-advanced", "3 commit-advanced"]);
  expect(merge.size()).toBe(2);
  merge.push(1, sent, 110_000);
  expect(kinds(merge.take(110_000))).toEqual([
    "1 message-sent",
    "2 message-received",
    "2 commit-advanced",
  ]);
});

test("when the wait for a send event times out, the merge emits a gap and omits the event if it arrives later", () => {
  const merge = new ObservationMerger(options);
  const first = send(1, 1, 2, 1_000);
  const second = send(1, 2, 2, 1_100);
  merge.push(1, commit(1, 1, 900), 900);
  merge.push(2, receive(first, 2_000), 2_000);
  expect(kinds(merge.take(151_999))).toEqual(["1 commit-advanced"]);
  expect(kinds(merge.take(152_000))).toEqual(["1 gap", "2 message-received"]);

  // The sender now counts as unresponsive, so the next receive event does not wait and no second
  // gap is emitted.
  merge.push(2, receive(second, 160_000), 160_000);
  expect(kinds(merge.take(210_000))).toEqual(["2 message-received"]);

  merge.push(1, first, 300_000);
  merge.push(1, second, 300_000);
  merge.push(1, send(1, 3, 2, 1_200), 300_000);
  expect(kinds(merge.take(300_000))).toEqual([
    "1 messages-omitted",
    "1 messages-omitted",
    "1 message-sent",
  ]);
});

test("a receive event does not wait for its send event if the sender has already reported later events", () => {
  const merge = new ObservationMerger(options);
  merge.push(2, receive(send(1, 1, 2, 1_000), 2_000), 2_000);
  merge.push(1, commit(1, 1, 9_000), 9_000);
  expect(kinds(merge.take(60_000))).toEqual(["2 message-received", "1 commit-advanced"]);
});

test("a receive event does not wait for its send event if the sender is down or paused", () => {
  const merge = new ObservationMerger(options);
  merge.push(1, commit(1, 1, 500), 500);
  merge.setSilent(1, true);
  merge.push(2, receive(send(1, 1, 2, 1_000), 2_000), 2_000);
  expect(kinds(merge.take(52_000))).toEqual(["1 commit-advanced", "2 message-received"]);
});

test("the playground's own observations are merged in time order", () => {
  const merge = new ObservationMerger(options);
  merge.push(PLAYGROUND_STREAM_ID, { ...commit(0, 1, 1_000) }, 1_000);
  merge.push(1, commit(1, 1, 900), 1_200);
  expect(kinds(merge.take(60_000))).toEqual(["1 commit-advanced", "0 commit-advanced"]);
});

interface Arrival {
  readonly streamId: number;
  readonly arrivesUs: number;
  readonly observation: Observation;
}

/**
 * Generates plausible histories: each message is received after it is sent, each node's timestamps
 * increase, and each stream arrives in order with a varying delay.
 */
const histories = fc
  .array(
    fc.record({
      source: fc.integer({ min: 1, max: 4 }),
      target: fc.integer({ min: 1, max: 4 }),
      pauseUs: fc.integer({ min: 0, max: 20_000 }),
      flightUs: fc.integer({ min: 0, max: 80_000 }),
      lateUs: fc.integer({ min: 0, max: 100_000 }),
      received: fc.boolean(),
    }),
    { minLength: 1, maxLength: 60 },
  )
  .map((steps) => {
    const events: { timeUs: number; lateUs: number; observation: Observation }[] = [];
    const sequences = new Map<number, number>();
    let timeUs = 1_000;
    for (const { source, target, pauseUs, flightUs, lateUs, received } of steps) {
      timeUs += pauseUs + 1;
      const sequence = (sequences.get(source) ?? 0) + 1;
      sequences.set(source, sequence);
      const sent = send(source, sequence, target, timeUs);
      events.push({ timeUs, lateUs, observation: sent });
      if (!received) continue;
      const atUs = timeUs + flightUs + 1;
      events.push({ timeUs: atUs, lateUs, observation: receive(sent, atUs) });
    }
    const arrivals: Arrival[] = [];
    const arrivedUs = new Map<number, number>();
    const inTime = events.toSorted((left, right) => left.timeUs - right.timeUs);
    for (const { timeUs, lateUs, observation } of inTime) {
      const streamId = observation.nodeId;
      const arrivesUs = Math.max(timeUs + lateUs, arrivedUs.get(streamId) ?? 0);
      arrivedUs.set(streamId, arrivesUs);
      arrivals.push({ streamId, arrivesUs, observation });
    }
    return arrivals.toSorted((left, right) => left.arrivesUs - right.arrivesUs);
  });

function run(arrivals: readonly Arrival[]): Observation[] {
  const merge = new ObservationMerger(options);
  const released: Observation[] = [];
  for (const { streamId, arrivesUs, observation } of arrivals) {
    merge.push(streamId, observation, arrivesUs);
    released.push(...merge.take(arrivesUs));
  }
  released.push(...merge.take(Number.MAX_SAFE_INTEGER));
  expect(merge.size()).toBe(0);
  return released;
}

test("the merged stream loses nothing, keeps each stream's order, and never has a message received before it is sent", async () => {
  await fc.assert(
    fc.property(histories, (arrivals) => {
      const released = run(arrivals);
      const sends = new Set<string>();
      const receivedKeys = new Set<string>();
      for (const { body } of released) {
        if (body.kind === "message-sent") {
          expect(receivedKeys).not.toContain(messageKey(body.id));
          sends.add(messageKey(body.id));
        } else if (body.kind === "message-received") receivedKeys.add(messageKey(body.id));
      }
      // Every input observation appears exactly once. A late send event appears as
      // `messages-omitted`.
      const complete = released.filter(({ body }) => body.kind !== "gap");
      expect(complete.length).toBe(arrivals.length);
      for (const streamId of [1, 2, 3, 4]) {
        const inputs = arrivals.filter((arrival) => arrival.streamId === streamId);
        const outputs = complete.filter(({ nodeId }) => nodeId === streamId);
        expect(outputs.map(({ timeUs }) => timeUs)).toEqual(
          inputs.map(({ observation }) => observation.timeUs),
        );
      }
    }),
    { numRuns: 500 },
  );
});

test("every send event is released before its receive event if no stream lags by more than the wait limit", async () => {
  await fc.assert(
    fc.property(histories, (arrivals) => {
      const released = run([
        // Each node emits one observation at the start, so that the merge treats no node as
        // unresponsive.
        ...[1, 2, 3, 4].map((nodeId) => ({
          streamId: nodeId,
          arrivesUs: 1,
          observation: commit(nodeId, 0, 1),
        })),
        ...arrivals,
      ]);
      const sends = new Set<string>();
      for (const { body } of released) {
        expect(body.kind).not.toBe("gap");
        if (body.kind === "message-sent") sends.add(messageKey(body.id));
        if (body.kind === "message-received") expect(sends).toContain(messageKey(body.id));
      }
    }),
    { numRuns: 500 },
  );
});
