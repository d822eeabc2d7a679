/** Building blocks for incremental work: tasks, work budgets and an incremental sort. */
import { knob } from "@raftarium/knobs";
import type { KeyValue } from "./types.ts";

/**
 * Long work runs as a generator, so that the caller can yield to the event loop between steps. The
 * work in a step is counted rather than timed, because this package has no clock.
 */
export type Steps<Result> = Generator<undefined, Result, undefined>;

/** The work budget of one step, about a millisecond. One unit is the cost of counting a key. */
export const WORK_UNITS_PER_STEP = knob("steps.workUnitsPerStep", 8192, [10, 50, 400]);
/** Work units for reading one key. Copying `BYTES_PER_WORK_UNIT` bytes costs one more unit. */
export const WORK_UNITS_PER_READ = 8;
export const BYTES_PER_WORK_UNIT = 64;
/** Work units for writing one key. */
export const WORK_UNITS_PER_WRITE = 32;

/** The estimated size of a pair in a response, without its key and value. */
const PAIR_BYTES = 16;

/** Work units for one comparison during a merge. */
const MERGE_WORK = 4;

/**
 * Tracks the work done in the current step and the size of the response. One request uses one
 * budget throughout.
 */
export class WorkBudget {
  #remaining = WORK_UNITS_PER_STEP.value;
  /** The size of the key-value pairs in the response so far. */
  responseBytes = 0;
  /** The size of the pairs that the current range has buffered for sorting. */
  sortedBytes = 0;
  /**
   * False if the pairs that are buffered for sorting do not count. Whether a write's response is too
   * large must depend only on that response (see `encodeResultWithin`).
   */
  countsSorting = true;
  /** This limit only ever falls, so a response that was too large stays too large. */
  responseBytesMax: number;
  readonly #bytesAvailable: (() => number) | undefined;

  /** @param bytesAvailable returns a limit that may fall between steps, as other requests use memory */
  constructor(responseBytesMax = Infinity, bytesAvailable?: () => number) {
    this.responseBytesMax = responseBytesMax;
    this.#bytesAvailable = bytesAvailable;
  }

  isResponseTooLarge(moreBytes = 0): boolean {
    return this.responseBytes + moreBytes > this.responseBytesMax;
  }

  /** Counts a key-value pair of the response. */
  addPair({ key, value }: Pick<KeyValue, "key" | "value">): void {
    this.responseBytes += PAIR_BYTES + key.length + value.length;
  }

  get isDue(): boolean {
    return this.#remaining <= 0;
  }

  spend(work: number): void {
    this.#remaining -= work;
  }

  /**
   * Ends the current step and refills the budget: `if (budget.isDue) yield* budget.rest()`.
   */
  *rest(): Steps<void> {
    yield;
    this.#remaining = WORK_UNITS_PER_STEP.value;
    this.responseBytesMax = Math.min(this.responseBytesMax, this.#bytesAvailable?.() ?? Infinity);
  }
}

/** Runs all steps synchronously and returns the result. */
export function runToCompletion<Result>(steps: Steps<Result>): Result {
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  return step.value;
}

const RUN_LENGTH = knob("steps.runLength", 512, [2, 8]);

/**
 * Returns the indexes 0 to `count - 1` in sorted order, using an incremental stable merge sort. It
 * uses typed arrays because the garbage collector does not scan them.
 */
export function* sortIndexes(
  count: number,
  compare: (left: number, right: number) => number,
  budget: WorkBudget,
): Steps<Uint32Array> {
  const inOrder = (left: number, right: number): number => compare(left, right) || left - right;
  let from = new Uint32Array(count);
  for (let start = 0; start < count; start += RUN_LENGTH.value) {
    const run = from.subarray(start, start + RUN_LENGTH.value);
    for (let at = 0; at < run.length; at += 1) run[at] = start + at;
    run.sort(inOrder);
    budget.spend(run.length * WORK_UNITS_PER_READ);
    if (budget.isDue) yield* budget.rest();
  }
  let to = new Uint32Array(count);
  for (let length = RUN_LENGTH.value; length < count; length *= 2) {
    for (let start = 0; start < count; start += 2 * length) {
      yield* merge(from, to, start, length, inOrder, budget);
    }
    [from, to] = [to, from];
  }
  return from;
}

/** Returns the indexes of distinct names in sorted order. */
export function orderOfNames(names: readonly string[], budget: WorkBudget): Steps<Uint32Array> {
  return sortIndexes(
    names.length,
    (left, right) => (names[left]! < names[right]! ? -1 : 1),
    budget,
  );
}

/** Returns a sorted copy of the names. */
export function* sortNames(names: readonly string[]): Steps<string[]> {
  const order = yield* orderOfNames(names, new WorkBudget());
  return Array.from(order, (index) => names[index]!);
}

/** Merges two adjacent sorted runs of at most `length` items each. */
function* merge(
  from: Uint32Array,
  to: Uint32Array,
  start: number,
  length: number,
  compare: (left: number, right: number) => number,
  budget: WorkBudget,
): Steps<void> {
  const middle = Math.min(start + length, from.length);
  const end = Math.min(middle + length, from.length);
  let left = start;
  let right = middle;
  for (let at = start; at < end; at += 1) {
    const takesRight = left === middle || (right < end && compare(from[left]!, from[right]!) > 0);
    to[at] = takesRight ? from[right]! : from[left]!;
    if (takesRight) right += 1;
    else left += 1;
    budget.spend(MERGE_WORK);
    if (budget.isDue) yield* budget.rest();
  }
}
