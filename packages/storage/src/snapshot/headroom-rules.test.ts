/** Tests each rule of `SnapshotHeadroom` at its limit, with a free space that the test sets. */
import { expect, test } from "vitest";
import type { Disk } from "../disk.ts";
import { StorageIo } from "../storage-io.ts";
import { snapshotChunk } from "../testing/rig.ts";
import type { WalWriter } from "../wal/wal-writer.ts";
import { SnapshotHeadroom } from "./snapshot-headroom.ts";
import type { SnapshotStore } from "./snapshot-store.ts";

const [SEGMENT, RESERVE] = [1000, 100];
const LOCAL = snapshotChunk(3, 1);
const RECEIVED = snapshotChunk(3, 1, { origin: "received" });

/** The next snapshot is expected to have `logBytes + currentBytes`. */
function setUp(logBytes: number, currentBytes = 0, hasCompleteSegment = true) {
  const space = { free: 10_000 as number | null, reclaimable: 0, measurements: 0, during() {} };
  const disk: Pick<Disk, "freeBytes"> = {
    freeBytes(done) {
      space.measurements += 1;
      space.during();
      done(space.free === null ? { code: "EIO", message: "failed" } : null, space.free ?? 0);
    },
  };
  const io = new StorageIo(disk as Disk, RESERVE, () => undefined);
  io.markReservePresent();
  const headroom = new SnapshotHeadroom(
    io,
    { currentBytes, previousBytes: 0 } as SnapshotStore,
    { hasCompleteSegment } as WalWriter,
    () => space.reclaimable,
    SEGMENT,
    logBytes,
  );
  const measure = (free: number | null): SnapshotHeadroom => {
    space.free = free;
    headroom.check();
    return headroom;
  };
  const retry = (): void => {
    for (let calls = 0; calls < 4; calls += 1) io.retryIfFull();
  };
  return { disk, io, space, headroom, measure, retry };
}

test("the room for entries is half of what the next snapshot and a segment leave", () => {
  const { headroom, measure } = setUp(2000);
  expect([headroom.roomBytes, headroom.isLow]).toEqual([null, false]);
  expect(measure(10_000).roomBytes).toBe(3500);
  headroom.onWrite(100);
  expect(headroom.roomBytes).toBe(3400);
  expect(measure(20_000).roomBytes).toBe(8450);
});

test("each time that the disk is full, a quarter of a segment may still be written", () => {
  const { io, headroom, retry } = setUp(0);
  for (const round of [1, 2]) {
    headroom.onWrite(50);
    io.markFull();
    headroom.onWrite(100);
    headroom.tick();
    expect(headroom.roomBytes, `round ${round}`).toBe(150);
    headroom.onWrite(200);
    expect(headroom.roomBytes).toBe(0);
    retry();
    headroom.tick();
  }
});

test("a snapshot may fit if its estimate does, or a segment more than its last attempt", () => {
  const { headroom, measure } = setUp(5000);
  expect([5000, 4999].map((free) => measure(free).snapshotMayFit)).toEqual([true, false]);
  headroom.onSnapshotFailed(LOCAL, 2000);
  expect([3000, 2999].map((free) => measure(free).snapshotMayFit)).toEqual([true, false]);
  headroom.onSnapshotInstalled("local");
  expect(measure(3000).snapshotMayFit).toBe(false);
});

test("bytes can be spared if the next snapshot and two segments remain", () => {
  const headroom = setUp(1000).measure(3500);
  expect([500, 501].map((bytes) => headroom.canSpare(bytes))).toEqual([true, false]);
});

test("only the first of several chunks is refused, of a received snapshot that did not fit", () => {
  const { headroom, measure } = setUp(0);
  for (const chunk of [LOCAL, RECEIVED]) headroom.onSnapshotFailed(chunk, 2000);
  expect(measure(2000 - RESERVE).cannotFit(RECEIVED)).toBe(false);
  expect(measure(1999 - RESERVE).cannotFit(RECEIVED)).toBe(true);
  for (const chunk of [LOCAL, { ...RECEIVED, offset: 1 }, { ...RECEIVED, done: true }]) {
    expect(headroom.cannotFit(chunk)).toBe(false);
  }
});

test("the disk does not become full from a received snapshot's last chunk until 20 ticks after it", () => {
  const { io, headroom, measure } = setUp(1000);
  headroom.onLastChunkReceived();
  measure(0).tick(undefined, 100);
  headroom.onSnapshotInstalled("received");
  for (const count of [10, 9]) headroom.tick(undefined, count);
  expect(io.writable).toBe(true);
  headroom.tick();
  expect(io.writable).toBe(false);
});

test("a full disk stays full while a received snapshot is installed, unless that snapshot fails", () => {
  const { io, headroom, retry } = setUp(1000);
  io.markFull();
  headroom.onLastChunkReceived();
  const writable = [LOCAL, RECEIVED].map((chunk) => {
    headroom.onSnapshotFailed(chunk, 1);
    retry();
    return io.writable;
  });
  expect(writable).toEqual([false, true]);
});

test.each(["fails", "is unsupported"])("space counts as enough if measuring it %s", (kind) => {
  const { disk, io, space, headroom, measure } = setUp(1000);
  if (kind === "is unsupported") Reflect.deleteProperty(disk, "freeBytes");
  space.reclaimable = 1;
  measure(null);
  const shortfalls: unknown[] = [];
  headroom.measureShortfall((bytes) => shortfalls.push(bytes));
  expect([io.writable, headroom.roomBytes, shortfalls]).toEqual([true, null, [null]]);
});

test("a file that is deleted during a measurement counts as free, but the room is a segment less", () => {
  const { io, space, measure } = setUp(2000);
  space.reclaimable = 5000;
  space.during = () => (space.reclaimable = 0);
  expect([measure(1000).roomBytes, io.writable]).toEqual([1000, true]);
});

test("the space is measured within 50 ticks of a write, and then only while there is no room", () => {
  const { space, headroom, measure } = setUp(0);
  const countAfter = (ticks: number): number => {
    headroom.tick(undefined, ticks);
    return space.measurements;
  };
  expect([countAfter(1), countAfter(500)]).toEqual([1, 1]);
  headroom.onWrite(1);
  expect([countAfter(49), countAfter(1), countAfter(500)]).toEqual([1, 2, 2]);
  measure(SEGMENT);
  expect([countAfter(50), countAfter(50)]).toEqual([4, 5]);
});

test.each([
  ["two snapshots fit", false, 4000, 0, 8000, true],
  ["two snapshots do not fit", true, 4000, 0, 7999, true],
  ["a snapshot and two segments do not fit", true, 500, 0, 2499, true],
  ["the log is an eighth of the snapshot", true, 1000, 7000, 9000, true],
  ["the log is shorter than that", false, 999, 7001, 9000, true],
  ["the next segment would take the snapshot's space", true, 999, 7001, 8999, true],
  ["a snapshot would free no segment", false, 999, 7001, 8999, false],
])("if %s, isLow is %s", (_title, isLow, logBytes, currentBytes, free, hasCompleteSegment) => {
  expect(setUp(logBytes, currentBytes, hasCompleteSegment).measure(free).isLow).toBe(isLow);
});

test("a measurement that ends after storage has closed has no effect", () => {
  const { io, space, headroom } = setUp(0);
  space.during = () => io.end();
  headroom.measureShortfall(() => expect.unreachable());
  expect(space.measurements).toBe(1);
});
