/**
 * Tests recovery from damaged files: a torn tail is truncated, and corruption of durable data
 * prevents opening.
 */
import { crc32c } from "@raftarium/bytes";
import { describe, expect, test } from "vitest";
import { FRAME_HEADER_BYTES, getFrameHeader, putFrameHeader } from "./wal/frame.ts";
import { DURABLE_FILE, segmentName, snapshotName } from "./file-names.ts";
import { StorageFixture, bytesOf, entries, entry, hardStateOf } from "./testing/rig.ts";
import {
  FIRST_SEGMENT,
  frameOffsets,
  withThreeEntries,
  withCompactedLog,
  segmentNames,
} from "./testing/directories.ts";

/**
 * Returns the data directory of `withThreeEntries` without the `durable` file, which the first
 * release did not write.
 */
function withoutDurableFile(): StorageFixture {
  const rig = withThreeEntries();
  rig.disk.unplace(DURABLE_FILE);
  return rig;
}

function withContent(rig: StorageFixture, path: string, bytes: Uint8Array): StorageFixture {
  const other = new StorageFixture(rig);
  other.disk.place(path, bytes);
  return other;
}

describe("torn tail", () => {
  const rig = withoutDurableFile();
  const bytes = rig.disk.content(FIRST_SEGMENT);
  const offsets = frameOffsets(bytes);
  const tail = offsets[2]!;
  const marker = offsets.at(-1)!;

  test("a segment truncated at any byte of its tail recovers the complete frames before that byte", () => {
    for (let cut = tail; cut <= marker + FRAME_HEADER_BYTES; cut += 1) {
      const reopened = withContent(rig, FIRST_SEGMENT, bytes.slice(0, cut));
      const { recovered } = reopened.open();
      const whole = offsets.filter((offset) => offset <= cut).length - 1;
      expect(recovered.hardState, `cut at ${cut}`).toEqual(hardStateOf(5, 2));
      expect(recovered.entries.length, `cut at ${cut}`).toBe(Math.min(3, whole - 2));
    }
  });

  test("a segment whose tail is zeroed from any byte opens and accepts new entries", () => {
    for (let cut = tail; cut < marker + FRAME_HEADER_BYTES; cut += 1) {
      const reopened = withContent(rig, FIRST_SEGMENT, bytes.slice().fill(0, cut));
      const storage = reopened.open();
      // Entries written after the truncation are recovered, and the truncated ones are not.
      const next = storage.recovered.entries.length + 1;
      reopened.persist(storage, { hardState: hardStateOf(6, null), entries: [entry(next, 6)] });
      const again = new StorageFixture(reopened).open().recovered;
      expect(again.entries, `zeros from ${cut}`).toEqual([
        ...storage.recovered.entries,
        entry(next, 6),
      ]);
      expect(again.hardState).toEqual(hardStateOf(6, null));
    }
  });

  test("recovery truncates a torn tail and reports its file, offset and size", () => {
    const last = offsets.at(-2)!;
    const torn = bytes.slice();
    torn.fill(0, last + 40);
    const reopened = withContent(rig, FIRST_SEGMENT, torn);
    const storage = reopened.open();
    expect(reopened.disk.content(FIRST_SEGMENT)).toEqual(bytes.slice(0, last));
    expect(storage.torn).toEqual({ file: FIRST_SEGMENT, offset: last, bytes: bytes.length - last });
  });

  test("a WAL frame discarded by recovery does not reappear when the frame before it is rewritten identically", () => {
    // The second entry's frame is lost. The third entry's frame survives, but its durability
    // watermark does not cover the second.
    const source = new StorageFixture();
    const first = source.open();
    source.persist(first, { entries: [entry(1, 1)] });
    source.persist(first, { entries: [entry(2, 1)] });
    source.persist(first, { entries: [entry(3, 1)] });
    const content = source.disk.content(FIRST_SEGMENT);
    const [, , second = 0, third = 0, marker = 0] = frameOffsets(content);
    content.fill(0, marker);
    putFrameHeader(content, third, { ...getFrameHeader(content, third)!, watermark: second });
    content.fill(0, second, third);
    source.disk.unplace(DURABLE_FILE);
    const reopened = withContent(source, FIRST_SEGMENT, content);
    const storage = reopened.open();
    expect(storage.recovered.entries).toEqual([entry(1, 1)]);
    reopened.persist(storage, { entries: [entry(2, 1)] });
    expect(new StorageFixture(reopened).open().recovered.entries).toEqual(entries(1, 2, 1));
  });
});

describe("loss of a segment's durable tail", () => {
  const rig = withThreeEntries();
  const bytes = rig.disk.content(FIRST_SEGMENT);
  const end = frameOffsets(bytes).at(-1)!;
  /**
   * The same directory without the preallocated next segment, as if the disk had no space for that
   * segment.
   */
  const withoutNextSegment = new StorageFixture(rig);
  withoutNextSegment.disk.unplace(segmentName(2));

  test.each([
    ["truncated", (at: number) => bytes.slice(0, at)],
    ["zeroed", (at: number) => bytes.slice().fill(0, at)],
  ])(
    "a segment %s starting at any durable byte fails to open with CORRUPT_LOG",
    (_, damagedFrom) => {
      for (const before of [rig, withoutNextSegment]) {
        for (let at = 0; at < end; at += 1) {
          // Skip offsets where only the last frame's padding is zeroed, which changes nothing.
          if (
            damagedFrom(at).length === bytes.length &&
            bytes.subarray(at, end).every((b) => b === 0)
          )
            continue;
          const error = withContent(before, FIRST_SEGMENT, damagedFrom(at)).openError();
          expect(error, `byte ${at}`).toMatchObject({ code: "CORRUPT_LOG", file: FIRST_SEGMENT });
        }
        // Damage that starts after the last frame loses no data.
        const whole = withContent(before, FIRST_SEGMENT, damagedFrom(end)).open();
        expect(whole.recovered.entries).toEqual(entries(1, 3, 5));
      }
    },
  );

  test("a segment truncated under load, before any marker was written, fails with CORRUPT_LOG", () => {
    const busy = new StorageFixture();
    const storage = busy.open();
    for (let index = 1; index <= 5; index += 1) {
      storage.persist({ hardState: null, entries: [entry(index, 5)] }, () => undefined);
      while (busy.step());
    }
    const content = busy.disk.content(FIRST_SEGMENT);
    for (const cut of [0, 100, 300, 500, 1024, 2048]) {
      const error = withContent(busy, FIRST_SEGMENT, content.slice(0, cut)).openError();
      expect(error, `cut at ${cut}`).toMatchObject({ code: "CORRUPT_LOG", file: FIRST_SEGMENT });
    }
  });

  test("removing the newest segments fails with MISSING_LOG unless only the preallocated one is gone", () => {
    const long = withCompactedLog();
    const names = segmentNames(long);
    for (const name of names.slice(1).toReversed()) {
      long.disk.unplace(name);
      if (name === names.at(-1))
        expect(new StorageFixture(long).open().recovered.entries.length).toBe(40);
      else expect(new StorageFixture(long).openError()).toMatchObject({ code: "MISSING_LOG" });
    }
  });

  test("an emptied segment fails with CORRUPT_LOG even without the durable file", () => {
    const error = withContent(withoutDurableFile(), FIRST_SEGMENT, new Uint8Array(0)).openError();
    expect(error).toMatchObject({ code: "CORRUPT_LOG", file: FIRST_SEGMENT, offset: 0 });
    expect(error.message).toContain(
      `no valid first frame, although ${segmentName(2)} was created after it`,
    );
  });

  test("storage opens if either slot of the `durable` file is lost, but not if both are", () => {
    const content = rig.disk.content(DURABLE_FILE);
    const half = content.length / 2;
    for (const from of [0, half]) {
      const damaged = content.slice().fill(0, from, from + half);
      expect(withContent(rig, DURABLE_FILE, damaged).open().recovered.entries.length).toBe(3);
    }
    for (const damaged of [new Uint8Array(0), content.slice().fill(0)]) {
      const error = withContent(rig, DURABLE_FILE, damaged).openError();
      expect(error).toMatchObject({ code: "CORRUPT_LOG", file: DURABLE_FILE });
    }
  });

  test("a slot of the `durable` file with a flipped bit is ignored", () => {
    const content = rig.disk.content(DURABLE_FILE);
    for (const slotOffset of [0, content.length / 2]) {
      const damaged = new StorageFixture(rig);
      // This byte belongs to the segment's sequence number.
      damaged.disk.flipBit(DURABLE_FILE, slotOffset + 13, 1);
      expect(damaged.open().recovered.entries.length).toBe(3);
    }
  });

  test("the procedure in docs/guides/troubleshooting.md salvages the entries before a corrupt frame", () => {
    const long = withCompactedLog();
    const names = segmentNames(long);
    const damaged = names[2]!;
    const content = long.disk.content(damaged);
    const frameOffset = frameOffsets(content)[2]!;
    long.disk.flipBit(damaged, frameOffset + 50, 1);
    const { file, offset } = new StorageFixture(long).openError();
    expect([file, offset]).toEqual([damaged, frameOffset]);
    long.disk.place(file, content.slice(0, offset!));
    for (const name of names.slice(3)) long.disk.unplace(name);
    long.disk.unplace(DURABLE_FILE);
    const storage = long.open();
    const last = storage.recovered.entries.at(-1)!;
    expect(storage.recovered.entries).toEqual(entries(21, last.index, 2, 300));
    expect(last.index).toBeGreaterThan(21);
    long.persist(storage, { entries: [entry(last.index + 1, 3)] });
    expect(new StorageFixture(long).open().recovered.entries.at(-1)).toEqual(
      entry(last.index + 1, 3),
    );
  });
});

describe("corruption of durable data", () => {
  test("a flipped bit in any durable frame fails with CORRUPT_LOG at that frame's offset", () => {
    const rig = withThreeEntries();
    const bytes = rig.disk.content(FIRST_SEGMENT);
    const offsets = frameOffsets(bytes);
    const marker = offsets.at(-1)!;
    for (let at = 0; at < marker; at += 1) {
      const damaged = bytes.slice();
      damaged[at] = damaged[at]! ^ (1 << (at % 8));
      const offset = offsets.findLast((start) => start <= at)!;
      const header = getFrameHeader(bytes, offset)!;
      // Padding is the only part of a frame that no checksum covers.
      if (at >= offset + FRAME_HEADER_BYTES + header.bodyLength) continue;
      const error = withContent(rig, FIRST_SEGMENT, damaged).openError();
      expect(error, `byte ${at}`).toMatchObject({
        code: "CORRUPT_LOG",
        file: FIRST_SEGMENT,
        offset,
      });
      expect(error.message).toMatch(/keep the directory.*add the node as a new member/);
    }
  });

  test("a lost write in the middle of a segment fails with CORRUPT_LOG", () => {
    const rig = withThreeEntries();
    const bytes = rig.disk.content(FIRST_SEGMENT);
    const [, , , from, to] = frameOffsets(bytes);
    const error = withContent(rig, FIRST_SEGMENT, bytes.fill(0, from, to)).openError();
    expect(error).toMatchObject({ code: "CORRUPT_LOG", offset: from });
  });

  test("a lost write that leaves an old marker frame in place fails with CORRUPT_LOG", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.persist(storage, { entries: [entry(1, 5)] });
    const before = rig.disk.content(FIRST_SEGMENT);
    const marker = frameOffsets(before).at(-1)!;
    rig.persist(storage, { entries: [entry(2, 5)] });
    const lost = frameOffsets(rig.disk.content(FIRST_SEGMENT)).at(-1)!;
    rig.persist(storage, { entries: [entry(3, 5)] });
    const bytes = rig.disk.content(FIRST_SEGMENT);
    bytes.set(before.subarray(marker, lost), marker);
    const error = withContent(rig, FIRST_SEGMENT, bytes).openError();
    expect(error).toMatchObject({ code: "CORRUPT_LOG", file: FIRST_SEGMENT, offset: marker });
  });

  test("a zeroed tail in a segment that is not the last fails with CORRUPT_LOG", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    for (let index = 1; index <= 30; index += 1) {
      rig.persist(storage, { entries: [entry(index, 1, 300)] });
    }
    const bytes = rig.disk.content(FIRST_SEGMENT);
    const last = frameOffsets(bytes).at(-1)!;
    const error = withContent(rig, FIRST_SEGMENT, bytes.fill(0, last)).openError();
    expect(error).toMatchObject({ code: "CORRUPT_LOG", file: FIRST_SEGMENT, offset: last });
  });

  test("a valid frame copied from a different log breaks the checksum chain", () => {
    const [one, two] = [1, 2].map((seed) => {
      const rig = new StorageFixture();
      const storage = rig.open();
      for (let index = 1; index <= 4; index += 1) {
        const data = bytesOf(50, seed);
        rig.persist(storage, { entries: [{ index, term: 1, kind: "command", data }] });
      }
      return rig.disk.content(FIRST_SEGMENT);
    });
    const offsets = frameOffsets(one!);
    const mixed = one!.slice();
    mixed.set(two!.subarray(offsets[2], offsets[3]), offsets[2]);
    const error = withContent(new StorageFixture(), FIRST_SEGMENT, mixed).openError();
    expect(error).toMatchObject({ code: "CORRUPT_LOG", offset: offsets[2] });
    expect(error.message).toContain("expected a frame that follows checksum");
  });

  test("a valid segment copied from a different log fails with CORRUPT_LOG", () => {
    const [one, two] = [1, 2].map((seed) => {
      const rig = new StorageFixture();
      const storage = rig.open();
      for (let index = 1; index <= 30; index += 1) {
        const data = bytesOf(300, seed);
        rig.persist(storage, { entries: [{ index, term: 1, kind: "command", data }] });
      }
      return rig;
    });
    const error = withContent(one!, segmentName(2), two!.disk.content(segmentName(2))).openError();
    expect(error).toMatchObject({ code: "CORRUPT_LOG" });
  });

  test("a snapshot that is corrupted or truncated at any byte prevents opening", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.persist(storage, { entries: entries(1, 4, 1) });
    rig.snapshot(storage, 3, 1, { data: bytesOf(300, 6) });
    const name = snapshotName(3);
    const bytes = rig.disk.content(name);
    for (let at = 0; at < bytes.length; at += 1) {
      const damaged = bytes.slice();
      damaged[at] = damaged[at]! ^ (1 << (at % 8));
      const { code, file } = withContent(rig, name, damaged).openError();
      expect(code, `byte ${at}`).toBe("CORRUPT_SNAPSHOT");
      expect(file).toBe(name);
    }
    // A later format has another version, and another checksum of the header.
    const later = bytes.with(4, 2).with(12, bytes[12]! ^ 1);
    expect(withContent(rig, name, later).openError().code).toBe("UNKNOWN_FORMAT");
    for (let cut = 0; cut < bytes.length; cut += 1) {
      const { code } = withContent(rig, name, bytes.slice(0, cut)).openError();
      expect(code, `cut at ${cut}`).toBe("CORRUPT_SNAPSHOT");
    }
  });

  test("a snapshot corrupted after opening causes a fatal error when it is read", () => {
    const rig = new StorageFixture();
    const storage = rig.open();
    rig.persist(storage, { entries: entries(1, 4, 1) });
    rig.snapshot(storage, 3, 1, { data: bytesOf(300, 6) });
    rig.disk.flipBit(snapshotName(3), 200, 3);
    let completed = false;
    storage.readSnapshotChunk(3, 0, 100, () => {
      completed = true;
    });
    rig.run();
    expect(completed).toBe(false);
    expect(rig.fatal).toMatchObject([{ code: "CORRUPT_SNAPSHOT", file: snapshotName(3) }]);
  });
});

test.each([
  ["a later format version", 0, 1, "UNKNOWN_FORMAT", "got 9"],
  ["another segment's sequence number", 0, 13, "CORRUPT_LOG", "found segment 9"],
  ["an unknown record type", 2, 0, "CORRUPT_LOG", "cannot be decoded"],
  ["an unknown entry kind", 2, 1, "CORRUPT_LOG", "cannot be decoded"],
  ["a wrong entry length", 2, 2, "CORRUPT_LOG", "cannot be decoded"],
  ["a gap before its entry", 2, 6, "CORRUPT_LOG", "found 9"],
])(
  "a last frame with valid checksums and %s prevents opening",
  (_problem, frame, bodyOffset, code, text) => {
    const content = withThreeEntries().disk.content(FIRST_SEGMENT);
    const [at, end] = frameOffsets(content).slice(frame) as [number, number];
    const bytes = content.slice(0, end);
    const header = getFrameHeader(bytes, at)!;
    const start = at + FRAME_HEADER_BYTES;
    bytes[start + bodyOffset] = 9;
    putFrameHeader(bytes, at, {
      ...header,
      bodyCrc: crc32c(bytes, start, start + header.bodyLength),
    });
    const error = withContent(new StorageFixture(), FIRST_SEGMENT, bytes).openError();
    expect(error).toMatchObject({ code, message: expect.stringContaining(text) });
  },
);

test("a gap before the preallocated segment fails with MISSING_LOG even without the durable file", () => {
  const rig = withoutDurableFile();
  rig.disk.unplace(segmentName(2));
  const error = withContent(rig, segmentName(3), new Uint8Array(4096)).openError();
  expect(error).toMatchObject({ code: "MISSING_LOG", file: segmentName(2) });
});
