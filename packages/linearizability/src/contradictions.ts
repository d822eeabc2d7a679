/**
 * Finds violations that need no search, each with a short explanation and a few operations as
 * proof. Values that were written more than once, and deletions, are left to the search.
 */
import { formatValue } from "./describe.ts";
import type { KeyValue } from "./history.ts";
import { ABSENT_VALUE, UNOBSERVED_VALUE } from "./steps.ts";
import type { KeyValueCell, KeyGroup, NormalizedOperation } from "./steps.ts";

export interface Contradiction {
  /** The explanation, without the list of operations. */
  readonly sentence: string;
  readonly steps: readonly NormalizedOperation[];
  /** The operation whose result is impossible. */
  readonly impossible: NormalizedOperation;
  /** Set if that operation has read a value that none of the steps writes. */
  readonly unwritten?: KeyValue;
}

interface WriteRecord {
  readonly step: NormalizedOperation;
  /**
   * The time by which the write had certainly taken effect: the earliest return of the write or of
   * an operation that observed its value.
   */
  effectiveBy: number;
  witness: NormalizedOperation;
}

interface Reader {
  readonly step: NormalizedOperation;
  readonly cell: KeyValueCell;
}

/**
 * Maps each written key-value pair to its write. If no operation observed the written value, the
 * writing operation is the map key instead.
 */
type Writers = ReadonlyMap<KeyValueCell | NormalizedOperation, WriteRecord | "many">;

export function findDirectContradiction(group: KeyGroup): Contradiction | null {
  for (const slot of group.keys.keys()) {
    const contradiction = checkSlot(group, slot);
    if (contradiction !== null) return contradiction;
  }
  return null;
}

function checkSlot({ keys, steps }: KeyGroup, slot: number): Contradiction | null {
  const key = keys[slot]!;
  const writers = writersOf(steps, slot);
  const readers: Reader[] = [];
  for (const step of steps) {
    for (const cell of step.requires)
      if (cell.slot === slot && cell.value !== ABSENT_VALUE) readers.push({ step, cell });
  }
  for (const { step, cell } of readers) {
    const written = writers.get(cell);
    if (written === undefined) {
      const sentence = `${formatCell(key, cell)} was read, but no client wrote it`;
      return { ...contradiction(sentence, step), unwritten: { key, value: cell.text } };
    }
    if (written === "many") continue;
    if (written.step.call > step.return) {
      return contradiction(
        `${formatCell(key, cell)} was read before its write was called`,
        step,
        written.step,
      );
    }
    if (step.return < written.effectiveBy) {
      written.effectiveBy = step.return;
      written.witness = step;
    }
  }
  return findStaleRead(key, writers, readers) ?? findLostWrite(key, slot, steps);
}

function writersOf(steps: readonly NormalizedOperation[], slot: number): Writers {
  const writers = new Map<KeyValueCell | NormalizedOperation, WriteRecord | "many">();
  for (const step of steps) {
    if (step.succeeds === false) continue;
    for (const cell of step.writes) {
      if (cell.slot !== slot || cell.value === ABSENT_VALUE) continue;
      const effectiveBy = step.succeeds === true ? step.return : Number.POSITIVE_INFINITY;
      const name = cell.value === UNOBSERVED_VALUE ? step : cell;
      writers.set(name, writers.has(name) ? "many" : { step, effectiveBy, witness: step });
    }
  }
  return writers;
}

/** Finds a lost write: a key that is never deleted is read as absent after it was written. */
function findLostWrite(
  key: string,
  slot: number,
  steps: readonly NormalizedOperation[],
): Contradiction | null {
  const isHere = (cell: KeyValueCell): boolean => cell.slot === slot;
  const writers = steps.filter(({ succeeds, writes }) => succeeds !== false && writes.some(isHere));
  if (writers.some(({ writes }) => writes.findLast(isHere)!.value === ABSENT_VALUE)) return null;
  const [first] = writers
    .filter(({ optional, requires }) => !optional && !requires.some(isHere))
    .toSorted((left, right) => left.return - right.return);
  const lost = steps.find(
    ({ call, requires }) =>
      first !== undefined &&
      call > first.return &&
      requires.some((cell) => isHere(cell) && cell.value === ABSENT_VALUE),
  );
  if (first === undefined || lost === undefined) return null;
  return contradiction(`${key} was read as absent after it had been written`, lost, first);
}

/**
 * Finds a stale read, that is, a read of a value that had certainly been overwritten. The
 * overwriting write was called after the value took effect, and took effect before the read was
 * called.
 * @param readers sorted by call time.
 */
function findStaleRead(
  key: string,
  writers: Writers,
  readers: readonly Reader[],
): Contradiction | null {
  const certain = [...writers.values()]
    .filter((written) => written !== "many")
    .toSorted((left, right) => left.effectiveBy - right.effectiveBy);
  let count = 0;
  /**
   * Among the writes that took effect before the read was called, the one with the latest call
   * time.
   */
  let newer: WriteRecord | undefined;
  for (const { step, cell } of readers) {
    for (; count < certain.length && certain[count]!.effectiveBy < step.call; count += 1) {
      const next = certain[count]!;
      if (newer === undefined || newer.step.call <= next.step.call) newer = next;
    }
    const written = writers.get(cell);
    if (written === undefined || written === "many" || newer === undefined) continue;
    if (newer === written || newer.step.call <= written.effectiveBy) continue;
    const sentence = `${formatCell(key, cell)} was read after it had been overwritten`;
    // Include the operations that observed the old and the new value, because the proof depends on
    // them.
    return contradiction(sentence, step, written.step, written.witness, newer.step, newer.witness);
  }
  return null;
}

function formatCell(key: string, { text }: KeyValueCell): string {
  return `${key} = ${formatValue(text)}`;
}

function contradiction(
  sentence: string,
  impossible: NormalizedOperation,
  ...others: readonly NormalizedOperation[]
): Contradiction {
  return { sentence, steps: [...new Set([...others, impossible])], impossible };
}
