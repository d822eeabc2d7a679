/**
 * Tests that a recording reproduces the cluster's state at any time, from memory and from a file.
 */
import * as fc from "fast-check";
import { createChunker, createFold, type ClusterView, type Observation } from "@raftarium/observer";
import {
  createRecording,
  type CompressedChunk,
  type Playback,
  type Recording,
} from "@raftarium/recording";
import {
  createFileWriter,
  openRecording,
  recordingFile,
  RecordingError,
} from "@raftarium/recording/file";
import { gunzipSync, gzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { Scene } from "../support/fixtures/scene.ts";

/** A random action on the cluster, and the time for which the cluster runs afterward. */
const actionArbitrary = fc.record({
  kind: fc.constantFrom("put", "crash", "restart", "pause", "resume", "cut", "heal"),
  nodeId: fc.integer({ min: 1, max: 3 }),
  ms: fc.integer({ min: 1, max: 2500 }),
});
type Action = typeof actionArbitrary extends fc.Arbitrary<infer Value> ? Value : never;

function runActions(actions: readonly Action[], seed: number): readonly Observation[] {
  const scene = new Scene({ nodeCount: 3, speed: 0.5, seed }).run(1500);
  for (const { kind, nodeId, ms } of actions) {
    if (kind === "put") scene.put(`key${nodeId}`, String(ms));
    else if (kind === "cut") scene.link(nodeId, (nodeId % 3) + 1, { cut: true });
    else if (kind === "heal") scene.heal();
    else scene[kind](nodeId);
    scene.run(ms);
  }
  return scene.observations;
}

/**
 * Generates a random simulation run that loses every `lostEvery`-th observation. Its recording
 * therefore has gaps, and the delivery of some messages is never observed.
 */
const runArbitrary = fc.record({
  actions: fc.array(actionArbitrary, { minLength: 4, maxLength: 16 }),
  lostEvery: fc.integer({ min: 5, max: 300 }),
});

function lossyObservationsOf({
  actions,
  lostEvery,
}: {
  actions: readonly Action[];
  lostEvery: number;
}) {
  return runActions(actions, lostEvery).filter((_, at) => at < 50 || at % lostEvery !== 0);
}

function createRecordingFrom(
  observations: readonly Observation[],
  options: { readonly chunkSize?: number; readonly bytesMax?: number } = {},
): Recording {
  const recording = createRecording({ chunkSize: 64, bytesMax: Infinity, ...options });
  for (const observation of observations) recording.append(observation);
  return recording;
}

/**
 * Computes the expected view by replaying all observations before the first one that is later than
 * `timeUs`.
 */
function replayUntil(observations: readonly Observation[], timeUs: number): ClusterView {
  const fold = createFold();
  for (const observation of observations) {
    if (observation.timeUs > timeUs) break;
    fold.apply(observation);
  }
  return fold.snapshot();
}

const POLL_OPTIONS = { timeout: 60_000, interval: 5 };

async function viewAt(playback: Playback, timeUs: number): Promise<ClusterView> {
  await expect.poll(() => playback.at(timeUs), POLL_OPTIONS).not.toBeNull();
  return playback.at(timeUs) as ClusterView;
}

async function serialize(chunks: readonly CompressedChunk[]): Promise<Uint8Array<ArrayBuffer>> {
  const parts = await recordingFile(chunks, 1);
  return new Uint8Array(await new Blob([...parts]).arrayBuffer());
}

function timesAtFractions(
  observations: readonly Observation[],
  fractions: readonly number[],
): number[] {
  const [first = 0, last = 0] = [observations[0]?.timeUs, observations.at(-1)?.timeUs];
  return fractions.map((fraction) => Math.round(first + (last - first) * fraction));
}

const fractionsArbitrary = fc.array(fc.double({ min: -0.01, max: 1.01, noNaN: true }), {
  minLength: 5,
  maxLength: 10,
});

test("seeking to any times in any order gives the same views as replaying from the start", async () => {
  await fc.assert(
    fc.property(runArbitrary, fractionsArbitrary, async (run, seekFractions) => {
      const observations = lossyObservationsOf(run);
      const recording = createRecordingFrom(observations);
      await recording.packed();
      const playback = recording.playback();
      for (const timeUs of timesAtFractions(observations, seekFractions)) {
        expect(await viewAt(playback, timeUs)).toEqual(replayUntil(observations, timeUs));
      }
    }),
    { numRuns: 15 },
  );
});

test("saving and reopening a recording preserves its observations, its views and the file's bytes", async () => {
  await fc.assert(
    fc.property(runArbitrary, fractionsArbitrary, async (run, seekFractions) => {
      const observations = lossyObservationsOf(run);
      const file = await serialize(await createRecordingFrom(observations).packed());
      const { begunUs, chunks, start, observations: last } = await openRecording(file);
      expect(begunUs).toBe(1);
      const all = await openRecording(file, (count) => count);
      expect(all.observations).toEqual(observations);

      const recording = createRecording({ start, before: chunks, chunkSize: Infinity });
      for (const observation of last) recording.append(observation);
      const playback = recording.playback();
      for (const timeUs of timesAtFractions(observations, seekFractions)) {
        expect(await viewAt(playback, timeUs)).toEqual(replayUntil(observations, timeUs));
      }
      expect(await serialize(await recording.packed())).toEqual(file);
    }),
    { numRuns: 8 },
  );
});

describe("recording files", () => {
  const observations = runActions([{ kind: "crash", nodeId: 1, ms: 900 }], 1);
  const lines = `${observations.map((observation) => JSON.stringify(observation)).join("\n")}\n`;
  const bytesOf = (text: string) => new TextEncoder().encode(text);
  const observationsIn = async (file: Uint8Array<ArrayBuffer>) =>
    (await openRecording(file, (count) => count)).observations;
  const rejectionMessageOf = async (file: Uint8Array<ArrayBuffer>) => {
    const error: unknown = await openRecording(file).catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(RecordingError);
    return (error as RecordingError).message;
  };

  test("a recording file written incrementally during a run equals one saved afterward", async () => {
    const parts: Uint8Array<ArrayBuffer>[] = [];
    const writer = createFileWriter(1, gzipSync, (part) => void parts.push(part));
    const chunker = createChunker({ chunkSize: 64, onChunk: writer.take });
    const written: number[] = [];
    for (const observation of observations) {
      chunker.append(observation);
      written.push(parts.length);
    }
    // The recording's header line is written immediately. Each chunk of observations is written
    // when the next chunk starts.
    expect(written).toEqual(observations.map((_, at) => 1 + Math.floor(at / 64)));
    writer.take(chunker.current());
    writer.end();
    expect(new Uint8Array(Buffer.concat(parts))).toEqual(
      await serialize(await createRecordingFrom(observations).packed()),
    );
  });

  test("a recording file is valid gzip that contains JSON lines", async () => {
    const text = gunzipSync(
      await serialize(await createRecordingFrom(observations).packed()),
    ).toString();
    const records = text
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line) as object);
    expect(records[0]).toEqual({ raftarium: "recording", version: 1, begunUs: 1 });
    expect(records.filter((line) => "body" in line)).toEqual(observations);
    expect(await observationsIn(bytesOf(text))).toEqual(observations);
  });

  test("the output of /recording.jsonl opens as is, gzipped, or with a BOM and CRLF line endings", async () => {
    expect(await observationsIn(bytesOf(lines))).toEqual(observations);
    expect(await observationsIn(new Uint8Array(gzipSync(lines)))).toEqual(observations);
    expect(await observationsIn(bytesOf(`\uFEFF${lines.replaceAll("\n", "\r\n")}`))).toEqual(
      observations,
    );
  });

  test("a recording file that is truncated or corrupted at any offset is rejected", async () => {
    const file = await serialize(await createRecordingFrom(observations).packed());
    for (const fraction of [0.02, 0.3, 0.7, 0.99]) {
      const at = Math.floor(file.length * fraction);
      expect(await rejectionMessageOf(file.slice(0, at))).toMatch(
        /(cut off|damaged).*; copy or download it again$/,
      );
      const damaged = file.slice();
      damaged[at] = (damaged[at] ?? 0) ^ 0x55;
      expect(await rejectionMessageOf(damaged)).toMatch(/damaged.*; copy or download it again$/);
    }
    expect(await rejectionMessageOf(bytesOf(lines.slice(0, -20)))).toContain(
      "it ends in the middle of line",
    );
    expect(await rejectionMessageOf(new Uint8Array(gzipSync(lines)).slice(0, -9))).toContain(
      "cut off",
    );
  });

  test("a file of another type or a newer recording format is rejected with an explanation", async () => {
    const expected = "expected a recording of Raftarium (.jsonl.gz or .jsonl), got";
    expect(await rejectionMessageOf(new Uint8Array())).toContain(`${expected} an empty file`);
    expect(await rejectionMessageOf(bytesOf("<!doctype html>"))).toContain(`${expected} HTML`);
    expect(await rejectionMessageOf(bytesOf('{"name":"x"}\n'))).toContain(`${expected} other JSON`);
    expect(await rejectionMessageOf(bytesOf("Dear diary,\n"))).toContain(`${expected} other text`);
    expect(await rejectionMessageOf(new Uint8Array([0x89, 0x50, 0x4e, 0x47, 0, 1]))).toContain(
      "no text",
    );
    const historyLine = '{"client":1,"op":"put","key":"x","value":"1","call":10}\n';
    expect(await rejectionMessageOf(bytesOf(historyLine))).toContain("raftarium check-history");
    const header = '{"raftarium":"recording","version":7,"begunUs":1}\n';
    expect(await rejectionMessageOf(bytesOf(header + lines))).toContain(
      "format 7, which a newer Raftarium wrote",
    );
  });
});

test("a recording over its size limit shrinks but keeps its start and the role changes around a crash", async () => {
  const scene = new Scene({ nodeCount: 3, speed: 1, seed: 3 }).run(3000);
  const first = scene.leader();
  scene.crash(first).run(3000).restart(first);
  for (let at = 0; at < 120; at += 1) scene.put(`key${at % 9}`, String(at)).run(30);
  const { observations } = scene;
  const allChunks = await createRecordingFrom(observations, { chunkSize: 200 }).packed();
  const bytesOf = (chunks: readonly CompressedChunk[]) =>
    chunks.reduce((sum, { bytes }) => sum + bytes.length, 0);
  const bytesMax = bytesOf(allChunks) / 2;
  const recording = createRecordingFrom(observations, { chunkSize: 200, bytesMax });
  const packedCount = () => recording.summaries().reduce((sum, { count }) => sum + count, 0);
  await expect.poll(packedCount, POLL_OPTIONS).toBeGreaterThan(observations.length - 201);
  // Allow a 20 % margin, because the recording's newest chunk does not count toward the size
  // limit.
  await expect
    .poll(async () => bytesOf(await recording.packed()), POLL_OPTIONS)
    .toBeLessThan(bytesMax * 1.2);
  expect(recording.firstUs()).toBe(observations[0]?.timeUs);

  const summaryOf = ({ lostCount, nodes }: ClusterView) => ({
    lostCount,
    nodes: nodes.map(({ health, role, term }) => ({ health, role, term })),
  });
  const killedUs = recording.summaries().flatMap(({ tape }) => tape.kills)[0]?.atUs ?? 0;
  const playback = recording.playback();
  for (const timeUs of [killedUs - 100_000, killedUs + 100_000, killedUs + 2_500_000]) {
    expect(summaryOf(await viewAt(playback, timeUs))).toEqual(
      summaryOf(replayUntil(observations, timeUs)),
    );
  }
});

test.each([
  { cause: "downsampling makes no progress", turnsPerJob: 0, limitFraction: 0.75 },
  { cause: "compressing a chunk takes longer than filling one", turnsPerJob: 30, limitFraction: 2 },
])("uncompressed chunks do not pile up if $cause", async ({ turnsPerJob, limitFraction }) => {
  const chunkSize = 50;
  const { observations } = new Scene({ nodeCount: 3, speed: 1, seed: 1 }).run(8000);
  const chunks = await createRecordingFrom(observations, { chunkSize }).packed();
  expect(chunks.length).toBeGreaterThan(40);
  const sizeOf = (some: readonly CompressedChunk[]) =>
    some.reduce((sum, { bytes }) => sum + bytes.length, 0);
  const bytesMax = sizeOf(chunks) * limitFraction;
  // Microtasks stand for the turns of a busy event loop. Downsampling needs I/O, so it stalls.
  const passTurns = async (count: number): Promise<void> => {
    for (let turn = 0; turn < count; turn += 1) await Promise.resolve();
  };
  const recording = createRecording({
    chunkSize,
    bytesMax,
    pack: ({ keyframe }) =>
      passTurns(turnsPerJob).then(() => chunks[keyframe.version / chunkSize]!),
  });
  for (const [at, observation] of observations.entries()) {
    recording.append(observation);
    if (at % chunkSize === 0) await passTurns(10);
  }
  const uncompressed = recording.between(0, Infinity).filter(({ chunk }) => chunk !== null);
  expect(uncompressed.length).toBeLessThanOrEqual(5);
  await expect
    .poll(async () => sizeOf((await recording.packed()).slice(0, -1)), POLL_OPTIONS)
    .toBeLessThanOrEqual(bytesMax);
});
