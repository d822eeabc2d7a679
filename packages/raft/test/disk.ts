/** Applies writes to a test node's in-memory disk, and rejects writes that would leave a gap. */
import type { Effect, Input } from "../src/index.ts";
import { Violation } from "./safety-checks.ts";
import type { Disk, TestNode } from "./safety-checks.ts";

export function write(
  { id, disk }: TestNode,
  { hardState, entries }: Extract<Effect, { kind: "persist" }>,
): void {
  if (hardState !== null) Object.assign(disk, hardState);
  const first = entries[0];
  if (first === undefined) return;
  const base = disk.snapshot?.index ?? 0;
  const firstOnDisk = disk.entries[0]?.index ?? base + 1;
  const keep = first.index - firstOnDisk;
  if (keep < 0 || keep > disk.entries.length) {
    throw new Violation(`node ${id} writes a gap at ${first.index}`);
  }
  disk.entries.length = keep;
  disk.entries.push(...entries);
}

export function writeChunk(
  disk: Disk,
  { offset, data, done, snapshot }: Extract<Effect, { kind: "persist-snapshot-chunk" }>,
): void {
  if (offset === 0) disk.incoming = [];
  if (offset !== disk.incoming.length)
    throw new Violation("a snapshot chunk was written at the wrong offset");
  disk.incoming.push(...data);
  if (!done) return;
  const { index, term } = snapshot;
  const holds = disk.entries.some((entry) => entry.index === index && entry.term === term);
  disk.entries = holds ? disk.entries.filter((entry) => entry.index > index) : [];
  disk.snapshot = snapshot;
  disk.snapshotData = Uint8Array.from(disk.incoming);
}

export function readChunk(
  { snapshot, snapshotData }: Disk,
  { to, snapshotIndex, offset, bytesMax }: Extract<Effect, { kind: "read-snapshot-chunk" }>,
): Input {
  const data = snapshotData.slice(offset, offset + bytesMax);
  const isGone = snapshot?.index !== snapshotIndex;
  const done = offset + data.length >= snapshotData.length;
  return { kind: "snapshot-chunk", to, snapshotIndex, offset, data: isGone ? null : data, done };
}
