/** Tests the layout of the space-time diagram. */
import {
  EMPTY_VIEW,
  createChunker,
  type Chunk,
  type MessageSummary,
  type Observation,
} from "@raftarium/observer";
import { health, message, createObservationStamper, role } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { arrowAt, diagramOf } from "./diagram.ts";
import { MESSAGE_FAMILIES, createSegmentBuilder, type DiagramSegment } from "./segment.ts";
import type { DiagramInput } from "./types.ts";

const SIZE = { width: 1000, height: 200 };

/** Creates helpers that append observations to a list. */
function createEmitter() {
  const observations: Observation[] = [];
  const stamped = createObservationStamper();
  const emit = (nodeId: number, timeUs: number, body: Observation["body"]): void =>
    void observations.push(stamped(nodeId, body, 1, timeUs));
  const send = (source: number, target: number, sentAtUs: number, of: Partial<MessageSummary>) => {
    const sent = message(source, target, observations.length, of);
    emit(source, sentAtUs, { kind: "message-sent", ...sent });
    return { ...sent, sentAtUs };
  };
  return { observations, emit, send };
}

function segmentsOf(chunks: readonly Chunk[]): readonly DiagramSegment[] {
  return chunks.map(({ keyframe, observations }) => {
    const segment = createSegmentBuilder(keyframe);
    for (const observation of observations) segment.take(observation);
    return segment;
  });
}

function diagram(segments: readonly DiagramSegment[], more: Partial<DiagramInput> = {}) {
  const nowUs = segments.at(-1)?.toUs ?? 0;
  return diagramOf({
    segments,
    bands: [],
    window: { fromUs: 0, toUs: nowUs },
    nowUs,
    size: SIZE,
    nodeIds: [1, 2, 3],
    families: new Set(MESSAGE_FAMILIES),
    nodeId: null,
    isFound: null,
    ...more,
  });
}

/**
 * Returns a three-node scenario: node 1 leads, replicates entries and crashes, and then node 3
 * becomes leader.
 */
function scenario(): readonly Observation[] {
  const { observations, emit, send } = createEmitter();
  const lead = (nodeId: number, atUs: number, term: number) =>
    emit(nodeId, atUs, role("leader", term, { leaderId: nodeId }));
  for (const id of [1, 2, 3]) emit(id, 1000, health("running"));
  lead(1, 2000, 1);
  for (let at = 0; at < 40; at += 1) {
    const atUs = 10_000 + at * 5000;
    const flight = send(1, 2 + (at % 2), atUs, { kind: "append", entryCount: 1 });
    emit(flight.target, atUs + 4000, { kind: "message-received", ...flight });
  }
  const last = send(2, 1, 250_000, { kind: "append", reply: true });
  emit(1, 251_000, { kind: "message-arriving", ...last, dueAtUs: 270_000 });
  emit(1, 260_000, health("crashed"));
  lead(3, 300_000, 2);
  send(3, 2, 301_000, { kind: "heartbeat", term: 2 });
  return observations;
}

test("the diagram does not depend on the chunk boundaries of a recording", () => {
  const observations = scenario();
  const whole = diagram(segmentsOf([{ keyframe: EMPTY_VIEW, observations }]));
  expect(whole.arrows.length).toBe(42);
  for (const chunkSize of [1, 7, 50]) {
    const chunks: Chunk[] = [];
    const chunker = createChunker({ chunkSize, onChunk: (chunk) => chunks.push(chunk) });
    for (const observation of observations) chunker.append(observation);
    const parts = diagram(segmentsOf([...chunks, chunker.current()]));
    expect(parts).toEqual(whole);
  }
});

test("a message waiting at a crashed node is drawn as lost, and an undelivered message as in flight", () => {
  const { arrows, bars } = diagram(
    segmentsOf([{ keyframe: EMPTY_VIEW, observations: scenario() }]),
  );
  const fates = arrows.filter(({ fate }) => fate !== "arrived");
  expect(fates.map(({ fate, flight }) => [fate, flight.source, flight.target])).toEqual([
    ["lost", 2, 1],
    ["flying", 3, 2],
  ]);
  const healths = bars.filter(({ span }) => span.nodeId === 1).map(({ span }) => span.health);
  expect(healths).toEqual(["running", "running", "crashed"]);
});

test("arrowAt finds the message under a point, and selecting a node hides other nodes' messages", () => {
  const segments = segmentsOf([{ keyframe: EMPTY_VIEW, observations: scenario() }]);
  const all = diagram(segments);
  const [first] = all.arrows;
  if (first === undefined) throw new Error("expected arrows");
  const middle = { x: (first.from.x + first.to.x) / 2, y: (first.from.y + first.to.y) / 2 };
  expect(arrowAt(all, middle)?.flight.key).toBe(first.flight.key);
  const third = diagram(segments, { nodeId: 3 });
  expect(third.arrows.length).toBe(21);
  expect(third.arrows.every(({ flight }) => [flight.source, flight.target].includes(3))).toBe(true);
});

test("when there are too many messages, they are drawn as tick marks, and as arrows again after zooming in", () => {
  const { observations, emit, send } = createEmitter();
  for (const id of [1, 2]) emit(id, 1, health("running"));
  for (let atUs = 1000; atUs <= 20_000_000; atUs += 1000) {
    const flight = send(1, 2, atUs, { kind: "append", entryCount: 1 });
    emit(2, atUs + 400, { kind: "message-received", ...flight });
  }
  const segments = segmentsOf([{ keyframe: EMPTY_VIEW, observations }]);
  const far = diagram(segments);
  expect(far.arrows).toEqual([]);
  expect(far.ticks.length).toBeLessThanOrEqual(251);
  expect(far.ticks.reduce((sum, { count }) => sum + count, 0)).toBe(20_000);
  const near = diagram(segments, { window: { fromUs: 5_000_000, toUs: 5_100_000 } });
  expect(near.arrows.length).toBeGreaterThan(98);
  expect(near.arrows.length).toBeLessThan(103);
});

test("before its first loaded segment, the time diagram shows only the leaders' terms", () => {
  const segments = segmentsOf([{ keyframe: EMPTY_VIEW, observations: scenario() }]);
  const bands = [
    { fromUs: -900_000, toUs: -500_000, term: 1, leaderId: 2 },
    { fromUs: -400_000, toUs: null, term: 2, leaderId: 3 },
  ];
  const { bars } = diagram(segments, { bands, window: { fromUs: -1_000_000, toUs: 0 } });
  const led = bars.map(({ span, x, width }) => [span.nodeId, span.term, x, Math.round(width)]);
  expect(led).toEqual([
    [2, 1, 100, 400],
    [3, 2, 600, 401],
  ]);
});
