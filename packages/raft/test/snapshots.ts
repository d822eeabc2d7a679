/** Test fixtures for a small snapshot and its chunks. */
import { bytes, voters } from "./driver.ts";
import type { InstallSnapshot, SnapshotMetadata } from "../src/index.ts";

export const data = bytes("0123456789");

export function metadata(index: number, term: number, rest: Partial<SnapshotMetadata> = {}) {
  return { index, term, configuration: voters(1, 2, 3), configurationIndex: 0, ...rest };
}

export function chunk(
  snapshot: SnapshotMetadata,
  offset: number,
  end: number,
  term = 5,
): InstallSnapshot {
  return {
    type: "install-snapshot",
    term,
    snapshot,
    offset,
    data: data.slice(offset, end),
    done: end >= data.length,
  };
}

/** The driver's chunks have 4 bytes, and a transfer starts with no more than fit into one append. */
export const ONE_CHUNK_AT_FIRST = { bytesPerAppendMax: 4 };
