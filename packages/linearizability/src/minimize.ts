/** Shrinks a non-linearizable group of operations to a small counterexample. */
import { searchLinearization } from "./search/search.ts";
import type { SearchLimits, Verdict } from "./search/verdict.ts";
import type { KeyValueCell, KeyGroup, NormalizedOperation } from "./steps.ts";

export interface MinimizedCounterexample {
  readonly group: KeyGroup;
  /**
   * True if the group is known to be minimal: without any one of its removable operations, it would
   * be linearizable.
   */
  readonly isSmallest: boolean;
}

/**
 * Removes chunks of operations, halving the chunk size, as long as the rest stays illegal. A write
 * is never removed if a remaining operation observed its value or may have failed a compare because
 * of it. An illegal subset therefore proves that the whole group is illegal.
 *
 * @param limits apply to each subset that is tried. On timeout, the best result so far is returned.
 * @param lastCall operations called after this time are unlikely to be involved.
 */
export function minimizeCounterexample(
  group: KeyGroup,
  limits: SearchLimits,
  lastCall: number,
): MinimizedCounterexample {
  const { keys } = group;
  const verdictOn = (rest: readonly NormalizedOperation[]): Verdict =>
    searchLinearization({ keys, steps: rest }, limits).verdict;
  const isIllegal = (rest: readonly NormalizedOperation[]): boolean =>
    verdictOn(rest) === "illegal";
  const informative = group.steps.filter(isInformative);
  let steps =
    informative.length < group.steps.length && isIllegal(informative) ? informative : group.steps;
  const upTo = steps.findIndex(({ call }) => call > lastCall);
  if (upTo !== -1) {
    const rest = withoutUnneeded(steps, upTo, steps.length);
    if (isIllegal(rest)) steps = rest;
  }
  let chunkSize = Math.ceil(steps.length / 2);
  for (;;) {
    let removedAny = false;
    let undecidedCount = 0;
    for (let end = steps.length; end > 0; end -= chunkSize) {
      if (limits.isOutOfTime()) return { group: { keys, steps }, isSmallest: false };
      const start = Math.max(0, end - chunkSize);
      const rest = withoutUnneeded(steps, start, end);
      if (rest.length === steps.length) continue;
      const verdict = verdictOn(rest);
      if (verdict === "unknown") undecidedCount += 1;
      if (verdict !== "illegal") continue;
      steps = rest;
      removedAny = true;
    }
    if (chunkSize <= 1 && !removedAny)
      return { group: { keys, steps }, isSmallest: undecidedCount === 0 };
    chunkSize = Math.ceil(chunkSize / 2);
  }
}

/** Returns false for an operation that reveals nothing except that its compares failed. */
function isInformative({ succeeds, requires }: NormalizedOperation): boolean {
  return succeeds !== false || requires.length > 0;
}

/** Removes the steps from `start` up to `end`, except those that the remaining steps depend on. */
function withoutUnneeded(
  steps: readonly NormalizedOperation[],
  start: number,
  end: number,
): readonly NormalizedOperation[] {
  const kept = new Set(steps);
  for (let at = start; at < end && at < steps.length; at += 1) kept.delete(steps[at]!);
  return withDependencies(steps, kept);
}

/**
 * Returns the operations in `some`, plus every operation that wrote a value they depend on,
 * transitively.
 */
export function withDependencies(
  steps: readonly NormalizedOperation[],
  some: Iterable<NormalizedOperation>,
): readonly NormalizedOperation[] {
  const kept = new Set(some);
  // Iterate to a fixed point, because a write that is added back may itself depend on other writes.
  for (let changed = true; changed;) {
    changed = false;
    const needs = dependenciesOf(kept);
    for (const step of steps) {
      // An operation whose compares failed wrote nothing.
      if (kept.has(step) || step.succeeds === false) continue;
      if (!step.writes.some((cell) => needs.has(cell) || needs.has(cell.slot))) continue;
      kept.add(step);
      changed = true;
    }
  }
  return steps.filter((step) => kept.has(step));
}

/**
 * Returns the cells (key-value pairs) whose writers these steps depend on. A key's slot number in
 * the result stands for all values of that key.
 */
function dependenciesOf(
  steps: ReadonlySet<NormalizedOperation>,
): ReadonlySet<KeyValueCell | number> {
  const needs = new Set<KeyValueCell | number>();
  for (const { requires, succeeds, compare } of steps) {
    for (const cell of requires) needs.add(cell);
    if (succeeds === true) continue;
    // A transaction whose comparison failed depends on every write to the compared key, because any
    // of them may have caused the failure. A transaction with an unknown outcome depends only on
    // the writes of the value that it compared against.
    for (const cell of compare) needs.add(succeeds === null ? cell : cell.slot);
  }
  return needs;
}
