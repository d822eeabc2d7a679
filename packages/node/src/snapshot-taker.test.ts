/** Tests of when snapshots are taken, abandoned and reported to the core (paper, section 7). */
import type { Entry } from "@raftarium/raft";
import { expect, test } from "vitest";
import type { Ports, RaftNodeOptions } from "./options.ts";
import { SnapshotTaker } from "./snapshot-taker.ts";

const KIB = 1024;

interface Written {
  readonly offset: number;
  readonly length: number;
  readonly done: boolean;
}

function setUp(chunkSizes: readonly number[], overrides: Partial<RaftNodeOptions> = {}) {
  const written: Written[] = [];
  const completions: ((kept?: boolean) => void)[] = [];
  const dropped: string[] = [];
  const saved: number[] = [];
  const ports = {
    storage: {
      writeSnapshotChunk(
        { offset, data, done }: { offset: number; data: Uint8Array; done: boolean },
        complete: (kept?: boolean) => void,
      ) {
        written.push({ offset, length: data.length, done });
        completions.push(complete);
      },
      dropSnapshot: (origin: string) => dropped.push(origin),
    },
    machine: { snapshot: () => chunkSizes.map((length) => new Uint8Array(length)).values() },
  } as unknown as Ports<null>;
  const initialConfiguration = { voters: [1], votersOutgoing: [], learners: [], addresses: {} };
  const options = {
    raft: { initialConfiguration, electionTicksMax: 10 },
    snapshotEntries: 3,
    snapshotBytes: KIB * KIB,
    snapshotPieceBytes: 256 * KIB,
    ...overrides,
  } as unknown as RaftNodeOptions;
  const taker = new SnapshotTaker(options, ports, (index) => saved.push(index));
  const apply = (index: number, bytes = 8): void => {
    const entry: Entry = { index, term: 1, kind: "command", data: new Uint8Array(bytes) };
    taker.entryApplied(entry);
    taker.maybeStart();
  };
  const wait = (ticks: number, short: boolean): void => {
    for (let tick = 0; tick < ticks; tick += 1) taker.tick(short);
  };
  return { taker, written, completions, saved, dropped, apply, wait };
}

test("§7 a snapshot is reported to the core only after storage has written all of it", () => {
  const { written, completions, saved, apply } = setUp([200 * KIB, 200 * KIB, 5]);
  for (const index of [1, 2]) apply(index);
  expect(written).toEqual([]);
  apply(3);
  expect(written).toEqual([{ offset: 0, length: 400 * KIB, done: false }]);
  // Entries applied while a snapshot is being written belong to the next snapshot.
  apply(4);
  completions.shift()!();
  expect(written[1]).toEqual({ offset: 400 * KIB, length: 5, done: true });
  expect(saved).toEqual([]);
  completions.shift()!();
  expect(saved).toEqual([3]);
});

test.each([
  [128, 8, [3, 6, 9]],
  [256, 8, [3, 9]],
  [32, 512 * KIB, [2, 4, 6, 8, 10]],
  [256, 2 * KIB * KIB, [1, 5, 9]],
])(
  "snapshots of %i MiB with entries of %i bytes are taken at indexes %j",
  (mebibytes, bytes, indexes) => {
    const { completions, saved, apply } = setUp(Array.from({ length: mebibytes }, () => KIB * KIB));
    for (let index = 1; index <= 10; index += 1) {
      apply(index, bytes);
      while (completions.length > 0) completions.shift()!();
    }
    expect(saved).toEqual(indexes);
  },
);

test("firstSnapshotFraction lowers the threshold once after a start, a requested snapshot or an installed snapshot", () => {
  const options = { snapshotEntries: 10, firstSnapshotFraction: 0.4 };
  const { taker, completions, saved, apply } = setUp([5], options);
  const applyRange = (first: number, last: number): void => {
    for (let index = first; index <= last; index += 1) {
      apply(index);
      while (completions.length > 0) completions.shift()!();
    }
  };
  applyRange(1, 19);
  taker.request();
  applyRange(20, 35);
  const configuration = { voters: [1], votersOutgoing: [], learners: [], addresses: {} };
  taker.restored({ index: 50, term: 1, configuration, configurationIndex: 0 });
  applyRange(51, 65);
  // A snapshot follows 4 entries after the start (0), the request (20) and the installation (50),
  // and otherwise 10 entries after the previous one.
  expect(saved).toEqual([4, 14, 20, 24, 34, 54, 64]);
});

test("an empty chunk from the state machine pauses the snapshot until the next write completes", () => {
  const { written, completions, saved, apply } = setUp([10, 0, 0, 5]);
  for (const index of [1, 2, 3]) apply(index);
  while (completions.length > 0) completions.shift()!();
  expect(written.map(({ offset, length }) => [offset, length])).toEqual([
    [0, 10],
    [10, 0],
    [10, 5],
  ]);
  expect(saved).toEqual([3]);
});

test("a snapshot abandoned after its last chunk is still reported, since it replaced the previous one", () => {
  const { taker, completions, saved, apply } = setUp([1]);
  for (const index of [1, 2, 3]) apply(index);
  taker.abandon();
  completions.shift()!();
  expect(saved).toEqual([3]);
});

test("a snapshot abandoned halfway is not reported and is started again", () => {
  const { taker, written, completions, saved, apply } = setUp([300 * KIB, 5]);
  for (const index of [1, 2, 3]) apply(index);
  taker.abandon();
  completions.shift()!();
  expect(written).toEqual([{ offset: 0, length: 300 * KIB, done: false }]);
  apply(4);
  completions.shift()!();
  completions.shift()!();
  expect(written.slice(1).map(({ offset }) => offset)).toEqual([0, 300 * KIB]);
  expect(saved).toEqual([4]);
});

test("abandoning a snapshot removes it from storage exactly once", () => {
  const { taker, dropped, apply } = setUp([300 * KIB, 5]);
  taker.abandon();
  expect(dropped).toEqual([]);
  for (const index of [1, 2, 3]) apply(index);
  taker.abandon();
  taker.abandon();
  expect(dropped).toEqual(["local"]);
});

test("with low disk space, a snapshot is taken only if entries were applied since the last one", () => {
  const { written, completions, saved, apply, wait } = setUp([1]);
  apply(1);
  wait(20, false);
  expect(written).toHaveLength(0);
  wait(1, true);
  expect(written).toHaveLength(1);
  completions.shift()!();
  expect(saved).toEqual([1]);
  wait(20, true);
  expect(written).toHaveLength(1);
  apply(2);
  wait(1, true);
  expect(written).toHaveLength(2);
});

test("a snapshot that did not fit is retried after more entries are applied or space is freed", () => {
  const { written, completions, saved, apply, wait } = setUp([1]);
  for (const index of [1, 2, 3]) apply(index);
  const fails = (): void => completions.shift()!(false);
  fails();
  for (const index of [4, 5, 6, 7]) apply(index);
  expect(written).toHaveLength(1);
  wait(9, true);
  expect(written).toHaveLength(1);
  wait(1, true);
  expect(written).toHaveLength(2);
  fails();
  wait(20, true);
  expect(written).toHaveLength(2);
  wait(1, false);
  expect(written).toHaveLength(3);
  completions.shift()!();
  expect(saved).toEqual([7]);
});

/**
 * Applies an entry in each of 200 election timeouts, while every snapshot runs out of space. Returns
 * the timeouts in which a snapshot was retried.
 */
function listRetries(estimate: (timeout: number) => [mayFit: boolean, stateBytes?: number]) {
  const { taker, completions, apply } = setUp([1]);
  const attempts: number[] = [];
  for (let timeout = 0; timeout < 200; timeout += 1) {
    apply(timeout + 1);
    taker.tick(true, 10, ...estimate(timeout));
    if (completions.length > 0) attempts.push(timeout);
    completions.shift()?.(false);
  }
  return attempts.slice(1);
}

test("a snapshot that did not fit is retried only when the state shrinks or space returns", () => {
  expect(listRetries((timeout) => [false, 1000 + timeout])).toEqual([]);
  expect(listRetries((timeout) => [false, timeout + (timeout < 50 ? 1000 : 900)])).toEqual([50]);
  expect(listRetries((timeout) => [timeout === 70, 1000 + timeout])).toEqual([70]);
});

test("retries back off if the state's size is unknown or the free space misleads", () => {
  const doubling = [1, 3, 7, 15, 31, 63, 127, 191];
  expect(listRetries(() => [false])).toEqual(doubling);
  expect(listRetries(() => [true, 1000])).toEqual(doubling);
  expect(listRetries((timeout) => [timeout === 195])).toContain(195);
});

test("an estimate that deletes do not lower, such as a file's size, still allows rare retries", () => {
  expect(listRetries(() => [false, 1000])).toEqual([64, 128, 192]);
});
