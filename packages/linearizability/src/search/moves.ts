/**
 * Compiles a group's operations into moves, the form that the search uses. A move lists the cells
 * (numbered key-value pairs) that it requires, excludes and writes.
 */
import { ABSENT_VALUE, NONE } from "../steps.ts";
import type { KeyValueCell, KeyGroup, NormalizedOperation } from "../steps.ts";

export interface Move {
  /** Index of the operation in its group's `steps`. */
  readonly stepIndex: number;
  /**
   * The cells (key-value pairs) that must hold when the operation takes effect, at most one per
   * key.
   */
  readonly requires: readonly number[];
  /**
   * The cells (key-value pairs) that a failed compare expected, of which at least one must not
   * hold. Their keys do not occur in `requires`.
   */
  readonly excludes: readonly number[];
  /** The cells (key-value pairs) that the operation writes, at most one per key. */
  readonly writes: readonly number[];
  readonly call: number;
  /**
   * The return time. For an operation of unknown outcome, the last time at which its write can be
   * observed.
   */
  readonly return: number;
  readonly optional: boolean;
}

export interface CompiledMoves {
  readonly moves: readonly Move[];
  readonly slotCount: number;
  /**
   * The key index (slot) of each cell (key-value pair). For i below `slotCount`, cell i means that
   * key i is absent.
   */
  readonly slotOf: readonly number[];
}

/** The result of compiling an operation that is impossible in every state. */
const IMPOSSIBLE = "impossible";

/**
 * Compiles a group of operations for the search, or returns null if one of them is impossible in
 * every state.
 */
export function compileMoves({ keys, steps }: KeyGroup): CompiledMoves | null {
  const slotOf: number[] = [];
  const cells = new Map<number, number>();
  const internCell = (slot: number, value: number): number => {
    const key = value * keys.length + slot;
    const known = cells.get(key);
    if (known !== undefined) return known;
    const cell = slotOf.length;
    cells.set(key, cell);
    slotOf.push(slot);
    return cell;
  };
  for (const slot of keys.keys()) internCell(slot, ABSENT_VALUE);
  const moves: Move[] = [];
  for (let at = 0; at < steps.length; at += 1) {
    const move = moveOf(steps[at]!, at, internCell);
    if (move === IMPOSSIBLE) return null;
    if (move !== null) moves.push(move);
  }
  return { moves, slotCount: keys.length, slotOf };
}

type InternCell = (slot: number, value: number) => number;

/**
 * Compiles an operation into the search's `Move` form, or returns null if the operation cannot
 * affect the verdict.
 */
function moveOf(
  step: NormalizedOperation,
  at: number,
  internCell: InternCell,
): Move | null | typeof IMPOSSIBLE {
  const { succeeds, optional } = step;
  // Fast path: a single read or write cannot contradict itself.
  if (
    succeeds === true &&
    step.compare.length === 0 &&
    step.reads.length + step.writes.length === 1
  ) {
    const { slot, value } = step.reads[0] ?? step.writes[0]!;
    const cells = [internCell(slot, value)];
    return step.reads.length === 1
      ? createMove(step, at, cells, NONE, NONE)
      : createMove(step, at, NONE, NONE, cells);
  }
  const found = new Map<number, number>();
  const excludes: number[] = [];
  const writes: number[] = [];
  if (succeeds === false) {
    if (!step.reads.every((cell) => recordValue(found, cell))) return IMPOSSIBLE;
    const others = excludedValues(step.compare, found);
    if (others?.size === 0) return IMPOSSIBLE;
    for (const [slot, value] of others ?? []) excludes.push(internCell(slot, value));
  } else {
    if (!step.compare.every((cell) => recordValue(found, cell)))
      return optional ? null : IMPOSSIBLE;
    const after = new Map(step.writes.map(({ slot, value }) => [slot, value]));
    for (const cell of step.reads) {
      const isConsistent = after.has(cell.slot)
        ? after.get(cell.slot) === cell.value
        : recordValue(found, cell);
      if (!isConsistent) return IMPOSSIBLE;
    }
    for (const [slot, value] of after) {
      if (found.get(slot) !== value) writes.push(internCell(slot, value));
    }
  }
  const requires = [...found].map(([slot, value]) => internCell(slot, value));
  const isUnconstrained = optional || (requires.length === 0 && excludes.length === 0);
  if (writes.length === 0 && isUnconstrained) return null;
  return createMove(step, at, requires, excludes, writes);
}

function createMove(
  { call, return: end, optional }: NormalizedOperation,
  stepIndex: number,
  requires: readonly number[],
  excludes: readonly number[],
  writes: readonly number[],
): Move {
  return { stepIndex, requires, excludes, writes, call, return: end, optional };
}

/**
 * Records in `found` that a key held a value. Returns false if a different value is already
 * recorded for that key.
 */
function recordValue(found: Map<number, number>, { slot, value }: KeyValueCell): boolean {
  if (!found.has(slot)) found.set(slot, value);
  return found.get(slot) === value;
}

/**
 * Returns the conditions of a failed compare that the values in `found` do not already satisfy.
 * Returns null if the conditions can never all hold, because the compare is then certain to fail.
 */
function excludedValues(
  compare: readonly KeyValueCell[],
  found: ReadonlyMap<number, number>,
): ReadonlyMap<number, number> | null {
  const others = new Map<number, number>();
  for (const cell of compare) {
    const known = found.get(cell.slot);
    if (known === undefined ? !recordValue(others, cell) : known !== cell.value) return null;
  }
  return others;
}
