/** What is different in two snapshots of the state machine, in words. */
import { createKv, textOf } from "@raftarium/kv";
import type { KvMachine } from "@raftarium/kv";

const HEADER_BYTES = 8;
const NO_ANSWER = 0xffff_ffff;

/** null: nothing is. */
export function differenceOf(left: Uint8Array, right: Uint8Array): string | null {
  const at = left.findIndex((byte, place) => byte !== right[place]);
  if (at === -1 && left.length === right.length) return null;
  try {
    return differenceOfSessions(left, right) ?? differenceOfKeys(left, right) ?? bytesFrom(at);
  } catch {
    // A snapshot that a broken machine wrote may not be readable.
    return bytesFrom(at);
  }
}

function bytesFrom(at: number): string {
  return at === -1 ? "one snapshot is longer" : `the snapshots differ from byte ${at} on`;
}

function sessionsEnd(snapshot: Uint8Array): number {
  return HEADER_BYTES + new DataView(snapshot.buffer, snapshot.byteOffset).getUint32(4);
}

function differenceOfSessions(left: Uint8Array, right: Uint8Array): string | null {
  const [here, there] = [sessionsOf(left), sessionsOf(right)];
  const at = here.findIndex((session, place) => session !== there[place]);
  if (at === -1 && here.length === there.length) return null;
  const place = at === -1 ? here.length : at;
  return (
    `of the sessions, who was silent for longest first, no. ${place + 1} is ` +
    `${here[place] ?? "missing"}, and not ${there[place] ?? "missing"}`
  );
}

/** `session 7 with the answers to 3 4, and none up to 2`. */
function sessionsOf(snapshot: Uint8Array): string[] {
  const view = new DataView(snapshot.buffer, snapshot.byteOffset, sessionsEnd(snapshot));
  let at = HEADER_BYTES;
  const count = view.getUint32(at);
  at += 4;
  return Array.from({ length: count }, () => {
    const [id, through, answerCount] = [at, at + 8, at + 16] as const;
    at += 20;
    const answers: number[] = [];
    for (let left = view.getUint32(answerCount); left > 0; left -= 1) {
      answers.push(view.getFloat64(at));
      const length = view.getUint32(at + 8);
      at += 12 + (length === NO_ANSWER ? 0 : length);
    }
    const known = answers.length === 0 ? "no answers" : `the answers to ${answers.join(" ")}`;
    return `session ${view.getFloat64(id)} with ${known}, and none up to ${view.getFloat64(through)}`;
  });
}

function differenceOfKeys(left: Uint8Array, right: Uint8Array): string | null {
  const [here, there] = [keysOf(left), keysOf(right)];
  const [now, other] = [here.stats(), there.stats()];
  if (now.revision !== other.revision) {
    return `the revision is ${now.revision}, and not ${other.revision}`;
  }
  if (now.compactedRevision !== other.compactedRevision) {
    return `what is older than revision ${now.compactedRevision} is forgotten, and not ${other.compactedRevision}`;
  }
  if (now.versionCount !== other.versionCount) {
    return `there are ${now.versionCount} versions of keys, and not ${other.versionCount}`;
  }
  for (let { revision } = now; revision >= Math.max(1, now.compactedRevision); revision -= 1) {
    const [mine, others] = [rowsAt(here, revision), rowsAt(there, revision)];
    if (mine !== others) return `revision ${revision} has ${mine}, and not ${others}`;
  }
  return null;
}

function keysOf(snapshot: Uint8Array): KvMachine {
  const kv = createKv();
  const restoring = kv.restore();
  restoring.write(snapshot.subarray(sessionsEnd(snapshot)));
  restoring.end();
  return kv;
}

function rowsAt(kv: KvMachine, revision: number): string {
  const all = new Uint8Array(1);
  const said = kv.range({ kind: "range", key: all, rangeEnd: all, revision });
  if (!said.ok) return said.message;
  const rows = said.response.kvs.map(
    ({ key, value, version, createRevision, modRevision }) =>
      `${textOf(key)}=${textOf(value)} (version ${version}, of ${createRevision} to ${modRevision})`,
  );
  return rows.join(", ") || "nothing";
}
