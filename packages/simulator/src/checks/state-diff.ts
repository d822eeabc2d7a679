/** Describes how two state machine snapshots differ. */
import { createKv, labelOf, type KvMachine } from "@raftarium/kv";

const HEADER_BYTES = 8;
const NO_RESPONSE = 0xffff_ffff;

/** Describes the first difference between two snapshots, or returns null if they are identical. */
export function diffSnapshots(left: Uint8Array, right: Uint8Array): string | null {
  let at = 0;
  while (at < left.length && left[at] === right[at]) at += 1;
  if (at === left.length) at = -1;
  if (at === -1 && left.length === right.length) return null;
  try {
    return diffSessions(left, right) ?? diffKeys(left, right) ?? describeByteDifference(at);
  } catch {
    // A snapshot written by a broken state machine may be unparsable.
    return describeByteDifference(at);
  }
}

function describeByteDifference(at: number): string {
  return at === -1 ? "one snapshot is longer" : `the snapshots first differ at byte ${at}`;
}

function sessionsEnd(snapshot: Uint8Array): number {
  return HEADER_BYTES + new DataView(snapshot.buffer, snapshot.byteOffset).getUint32(4);
}

function diffSessions(left: Uint8Array, right: Uint8Array): string | null {
  const [here, there] = [sessionsOf(left), sessionsOf(right)];
  const at = here.findIndex((session, position) => session !== there[position]);
  if (at === -1 && here.length === there.length) return null;
  const position = at === -1 ? here.length : at;
  return (
    `session ${position + 1} in LRU order is ` +
    `${here[position] ?? "missing"} instead of ${there[position] ?? "missing"}`
  );
}

/**
 * Formats each session in a snapshot, as in `ID 7 (cached responses: 3 4, discarded through: 2)`.
 */
function sessionsOf(snapshot: Uint8Array): string[] {
  const view = new DataView(snapshot.buffer, snapshot.byteOffset, sessionsEnd(snapshot));
  let at = HEADER_BYTES;
  const count = view.getUint32(at);
  at += 4;
  return Array.from({ length: count }, () => {
    const [id, through, responseCount] = [at, at + 8, at + 16] as const;
    at += 20;
    const sequences: number[] = [];
    for (let left = view.getUint32(responseCount); left > 0; left -= 1) {
      sequences.push(view.getFloat64(at));
      const length = view.getUint32(at + 8);
      at += 12 + (length === NO_RESPONSE ? 0 : length);
    }
    const known = sequences.length === 0 ? "none" : sequences.join(" ");
    return `ID ${view.getFloat64(id)} (cached responses: ${known}, discarded through: ${view.getFloat64(through)})`;
  });
}

function diffKeys(left: Uint8Array, right: Uint8Array): string | null {
  const [here, there] = [restoreStore(left), restoreStore(right)];
  const [now, other] = [here.stats(), there.stats()];
  if (now.revision !== other.revision) {
    return `the revision is ${now.revision} instead of ${other.revision}`;
  }
  if (now.compactedRevision !== other.compactedRevision) {
    return `the compacted revision is ${now.compactedRevision} instead of ${other.compactedRevision}`;
  }
  if (now.versionCount !== other.versionCount) {
    return `there are ${now.versionCount} key versions instead of ${other.versionCount}`;
  }
  for (let { revision } = now; revision >= Math.max(1, now.compactedRevision); revision -= 1) {
    const [mine, others] = [rowsAt(here, revision), rowsAt(there, revision)];
    if (mine !== others) return `revision ${revision} has ${mine} instead of ${others}`;
  }
  return null;
}

function restoreStore(snapshot: Uint8Array): KvMachine {
  const kv = createKv();
  const restoring = kv.restore();
  restoring.write(snapshot.subarray(sessionsEnd(snapshot)));
  restoring.end();
  return kv;
}

function rowsAt(kv: KvMachine, revision: number): string {
  const all = new Uint8Array(1);
  const result = kv.range({ kind: "range", key: all, rangeEnd: all, revision });
  if (!result.ok) return result.message;
  const rows = result.response.kvs.map(
    ({ key, value, version, createRevision, modRevision }) =>
      `${labelOf(key)}=${labelOf(value)} (version ${version}, created ${createRevision}, modified ${modRevision})`,
  );
  return rows.join(", ") || "nothing";
}
