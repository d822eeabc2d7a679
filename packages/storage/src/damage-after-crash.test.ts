/**
 * Loses power exactly at each acknowledgment, and then damages one file. Recovery must find all that
 * was acknowledged or refuse to open, so the records by which it notices damage must be durable first.
 */
import { expect, test } from "vitest";

import type { OpenedStorage } from "./storage.ts";
import { frameOffsets } from "./testing/directories.ts";
import { StorageFixture, entry, hardStateOf, snapshotChunk } from "./testing/rig.ts";
import { FRAME_HEADER_BYTES, isBegun } from "./wal/frame.ts";

interface Crash {
  readonly moment: string;
  readonly rig: StorageFixture;
  readonly lastIndex: number;
  readonly term: number;
  /** True if no later write needs to prove that the last frame was durable. */
  readonly isSettled: boolean;
}

/** Returns a crashed copy of the disk for each acknowledgment of a varied history. */
function crashAtEachAcknowledgment(): Crash[] {
  const crashes: Crash[] = [];
  const rig = new StorageFixture();
  let [lastIndex, term] = [0, 0];
  const crash = (moment: string, isSettled = false) => {
    const copy = rig.copy();
    copy.disk.crash({ integer: (min) => min });
    crashes.push({ moment, rig: copy, lastIndex, term, isSettled });
  };
  let storage: OpenedStorage;
  // Without ticks, no marker frame follows a write.
  const complete = () => {
    while (rig.step());
  };
  const open = () => {
    rig.startOpen((_, opened) => {
      storage = opened!;
      crash("opening", true);
    });
    complete();
  };
  const append = (...sizes: number[]) => {
    const first = lastIndex + 1;
    for (const [at, size] of sizes.entries()) {
      const index = first + at;
      storage.persist(
        { hardState: hardStateOf(index, 1), entries: [entry(index, index, size)] },
        () => {
          [lastIndex, term] = [index, index];
          crash(`entry ${index}`);
        },
      );
    }
    complete();
  };
  const writeSnapshot = (origin: "local" | "received", index: number) => {
    storage.writeSnapshotChunk(snapshotChunk(index, term, { origin, done: true }), () => {
      lastIndex = index;
      crash(`the ${origin} snapshot`);
    });
    complete();
    storage.compact(index);
    complete();
  };
  open();
  // A segment has 4,096 bytes, so these entries fill segments and exceed them.
  for (const size of [100, 1500, 1500, 1500, 100, 6000, 100]) append(size);
  append(1500, 1500, 1500, 1500);
  rig.disk.kill();
  open();
  append(100);
  writeSnapshot("local", lastIndex);
  append(3000, 3000);
  writeSnapshot("received", 40);
  append(100, 3000);
  storage!.close(() => crash("closing", true));
  complete();
  return crashes;
}

/** Yields each damaged content of a file, or null for its deletion. */
function* damagesOf(content: Uint8Array, protectsLastFrame: boolean) {
  yield ["deleted", null] as const;
  const frames = frameOffsets(content);
  for (const offset of new Set([0, ...frames])) {
    yield [`cut at ${offset + 8}`, content.slice(0, offset + 8)] as const;
    // Recovery takes the loss of whole frames for an unfinished write, as file-formats.md says.
    if (offset === 0 || protectsLastFrame) {
      yield [`cut at ${offset}`, content.slice(0, offset)] as const;
      yield [`zeroed from ${offset}`, content.slice().fill(0, offset)] as const;
    }
    const byte = offset + FRAME_HEADER_BYTES + 1;
    if (byte < content.length && (offset === 0 || protectsLastFrame || offset !== frames.at(-1)))
      yield [`changed at ${byte}`, content.with(byte, content[byte]! ^ 1)] as const;
  }
}

test("after a power loss at any acknowledgment, damage to one file loses nothing unnoticed", () => {
  const losses = [];
  let refusals = 0;
  for (const { moment, rig, lastIndex, term, isSettled } of crashAtEachAcknowledgment()) {
    const paths = rig.disk.files().map(({ path }) => path);
    const active = paths
      .toSorted()
      .findLast((path) => path.startsWith("log-") && isBegun(rig.disk.content(path)));
    for (const path of paths) {
      for (const [damage, content] of damagesOf(
        rig.disk.content(path),
        isSettled || path !== active,
      )) {
        const damaged = rig.copy();
        if (content === null) damaged.disk.unplace(path);
        else damaged.disk.place(path, content);
        const result = damaged.tryOpen();
        if ("code" in result) {
          refusals += 1;
          continue;
        }
        const { entries, snapshot, hardState } = result.recovered;
        if ((entries.at(-1)?.index ?? snapshot?.index ?? 0) < lastIndex || hardState.term < term)
          losses.push(`${moment}: ${path} ${damage}`);
      }
    }
  }
  expect(losses).toEqual([]);
  expect(refusals).toBeGreaterThan(500);
});
