/**
 * Tests of how the applier spreads entries over event loop turns, and how restores affect queued
 * entries.
 */
import type { Entry, SnapshotMetadata } from "@raftarium/raft";
import { expect, test } from "vitest";
import { Applier } from "./applier.ts";
import type { Ports } from "./options.ts";

type ChunkCallback = (data: Uint8Array | null, last: boolean) => void;

function entriesFrom(first: number, count: number): Entry[] {
  return Array.from({ length: count }, (_, at) => ({
    index: first + at,
    term: 1,
    kind: "command",
    data: new Uint8Array(0),
  }));
}

/** Submits batches of the given sizes all at once and returns the indexes applied in each turn. */
function turnsOf(batches: readonly number[], commandUs = 0): number[][] {
  let nowUs = 0;
  const tasks: (() => void)[] = [];
  const turns: number[][] = [[]];
  const ports = {
    scheduler: { nowUs: () => nowUs, defer: (task: () => void) => void tasks.push(task) },
    machine: {
      apply(_command: Uint8Array, index: number) {
        turns.at(-1)?.push(index);
        nowUs += commandUs;
        return { result: null, changes: [] };
      },
    },
  } as unknown as Ports<null>;
  const applied: number[] = [];
  const applier = new Applier(
    ports,
    {
      startIndex: 0,
      onEntry: () => undefined,
      onRestored: () => undefined,
      onApplied: (index) => applied.push(index),
    },
    4,
  );
  let next = 1;
  for (const count of batches) {
    applier.apply(entriesFrom(next, count));
    next += count;
  }
  for (let task = tasks.shift(); task !== undefined; task = tasks.shift()) {
    turns.push([]);
    task();
  }
  expect(turns.flat()).toEqual(entriesFrom(1, next - 1).map(({ index }) => index));
  expect(applied.at(-1)).toBe(next - 1);
  return turns;
}

const lengths = (turns: number[][]): number[] => turns.map((turn) => turn.length);

test("the applier applies a small batch in one turn and spreads a large batch over the given number", () => {
  expect(lengths(turnsOf([1]))).toEqual([1]);
  expect(lengths(turnsOf([16]))).toEqual([16]);
  expect(lengths(turnsOf([40]))).toEqual([16, 16, 8]);
  expect(lengths(turnsOf([64]))).toEqual([16, 16, 16, 16]);
  expect(lengths(turnsOf([402]))).toEqual([101, 101, 101, 99]);
});

test("the applier applies at most 256 entries per turn", () => {
  const replay = turnsOf([5000]);
  expect(Math.max(...lengths(replay))).toBe(256);
  const many = turnsOf([1000, ...Array.from({ length: 100 }, () => 15)]);
  expect(Math.max(...lengths(many))).toBeLessThanOrEqual(256);
});

test("the applier ends a turn once its commands have taken 10 ms, also across batches", () => {
  expect(lengths(turnsOf([10], 3000))).toEqual([4, 4, 2]);
  expect(lengths(turnsOf([5, 1, 2, 3], 3000))).toEqual([4, 4, 3]);
  expect(lengths(turnsOf([1, 1, 1, 1, 1, 1], 3000))).toEqual([4, 2]);
  expect(lengths(turnsOf([3], 50_000))).toEqual([1, 1, 1]);
});

test("the applier skips a replaced snapshot and the entries queued after it", () => {
  const tasks: (() => void)[] = [];
  const defer = (task: () => void): void => void tasks.push(task);
  let storedIndex = 0;
  const ports = {
    scheduler: { nowUs: () => 0, defer },
    machine: {
      apply: () => ({ result: null, changes: [] }),
      restore: () => ({ write: () => undefined, end: () => undefined }),
    },
    storage: {
      readSnapshotChunk(index: number, _offset: number, _bytesMax: number, done: ChunkCallback) {
        defer(() => done(index === storedIndex ? new Uint8Array(1) : null, true));
      },
    },
  } as unknown as Ports<null>;
  const applied: number[] = [];
  const applier = new Applier(
    ports,
    {
      startIndex: 0,
      onEntry: () => undefined,
      onRestored: ({ index }) => applied.push(-index),
      onApplied: (index) => applied.push(index),
    },
    4,
  );
  const install = (index: number): void => {
    storedIndex = index;
    applier.restore({ index } as SnapshotMetadata);
  };
  const run = (): void => {
    for (let task = tasks.shift(); task !== undefined; task = tasks.shift()) task();
  };
  applier.apply(entriesFrom(1, 20));
  install(100);
  applier.apply(entriesFrom(101, 10));
  // Storage already has the newer snapshot, but the core has not requested its restore yet.
  storedIndex = 200;
  run();
  applier.apply(entriesFrom(111, 10));
  install(200);
  applier.apply(entriesFrom(201, 1));
  run();
  expect(applied).toEqual([16, 20, -200, 200, 201]);
});
