/** The changes to one object of the state. A commit and a logged effect are both made of these. */
import { setField, type PlainObject } from "../values/values.ts";

/** Deletes keys of an object, a Map or a Set, and then sets others. */
export interface KeysWrite {
  readonly kind: "keys";
  readonly base: object;
  readonly deleted: readonly unknown[];
  /** Alternating keys and values. In a Set, each key is its own value. */
  readonly written: readonly unknown[];
}

/** Changes an array. All positions count from its start before the write. */
export interface ItemsWrite {
  readonly kind: "items";
  readonly base: unknown[];
  /** The positions from `start` up to `end` remain. */
  readonly start: number;
  readonly end: number;
  /** The earlier items from this position on are removed. */
  readonly baseEnd: number;
  /** Each run of moved items has three numbers: its new position, its earlier one and its length. */
  readonly moves: readonly number[];
  /** Alternating positions and values. */
  readonly written: readonly unknown[];
}

/** Replaces the time of a date, or the bytes from `offset` on. */
export interface LeafWrite {
  readonly kind: "leaf";
  readonly base: Date | Uint8Array;
  readonly offset: number;
  readonly value: Date | Uint8Array;
}

export type Write = KeysWrite | ItemsWrite | LeafWrite;

export function applyWrite(write: Write): void {
  if (write.kind === "keys") return writeKeys(write);
  if (write.kind === "items") return writeItems(write);
  const { base, offset, value } = write;
  if (base instanceof Uint8Array) base.set(value as Uint8Array, offset);
  else base.setTime((value as Date).getTime());
}

function writeKeys({ base, deleted, written }: KeysWrite): void {
  for (const key of deleted) {
    if (base instanceof Map || base instanceof Set) base.delete(key);
    else Reflect.deleteProperty(base, key as string);
  }
  for (let at = 0; at < written.length; at += 2) {
    if (base instanceof Map) base.set(written[at], written[at + 1]);
    else if (base instanceof Set) base.add(written[at]);
    else setField(base as PlainObject, written[at] as string, written[at + 1]);
  }
}

function writeItems({ base, start, end, baseEnd, moves, written }: ItemsWrite): void {
  // The runs may overlap, so all of them are read first.
  const runs: unknown[][] = [];
  for (let at = 0; at < moves.length; at += 3)
    runs.push(base.slice(moves[at + 1], moves[at + 1]! + moves[at + 2]!));
  base.length = baseEnd;
  while (base.length < end) base.push(undefined);
  for (const [number, run] of runs.entries()) {
    const position = moves[3 * number]!;
    for (let at = 0; at < run.length; at += 1) base[position + at] = run[at];
  }
  for (let at = 0; at < written.length; at += 2) base[written[at] as number] = written[at + 1];
  if (start === 1) base.shift();
  else if (start > 1) base.splice(0, start);
}
