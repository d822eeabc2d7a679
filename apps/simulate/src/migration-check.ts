/** Makes a simulated migration throw if it loses data. */
import { isDeepStrictEqual } from "node:util";
import { defineStateMachine, describeViolation, formatValue } from "@raftarium/state-machine";
import type { ApplyContext, StateMachineDefinition } from "@raftarium/state-machine";

type State = Record<string, unknown>;
type Migrate = (state: State, context: ApplyContext) => State;

/**
 * @param checkMigration the module's export of that name, which replaces the default check
 * @param onLoss receives the findings of the default check, which then do not fail the migration
 */
export function withMigrationCheck(
  definition: StateMachineDefinition,
  checkMigration: unknown,
  onLoss?: (explanation: string) => void,
): StateMachineDefinition {
  const { migrate, previous } = definition as {
    migrate?: Migrate;
    previous?: StateMachineDefinition;
  };
  if (migrate === undefined || previous === undefined) return defineStateMachine(definition);
  const checked: Migrate = (state, context) => {
    const before = structuredClone(state);
    const after = migrate(state, context);
    const verdict: unknown =
      typeof checkMigration === "function"
        ? checkMigration(before, after)
        : findLoss(before, Object(after) as State, [
            previous.initial() as State,
            definition.initial() as State,
          ]);
    if (verdict instanceof Promise) {
      verdict.catch(() => {});
      throw new Error("expected checkMigration to be synchronous, got a promise");
    }
    const violation = describeViolation("checkMigration", verdict);
    if (violation === null) return after;
    if (onLoss === undefined || typeof checkMigration === "function") throw new Error(violation);
    onLoss(violation);
    return after;
  };
  // The properties of `migrate` say to which version it belongs.
  return defineStateMachine({ ...definition, migrate: Object.assign(checked, migrate) as never });
}

/** Finds a field that both versions have, and that was reset to its initial value or has lost items, which no other field has got. */
function findLoss(
  before: State,
  after: State,
  [initialBefore, initialAfter]: [State, State],
): string | undefined {
  const isLost = (field: string): boolean => {
    const [old, next] = [before[field], after[field]];
    if (
      !(field in after) ||
      isDeepStrictEqual(old, initialBefore[field]) ||
      isDeepStrictEqual(old, next)
    )
      return false;
    const isReset = isDeepStrictEqual(next, initialAfter[field]);
    if (!isReset && !(sizeOf(next) < sizeOf(old))) return false;
    const items = without(itemsOf(old), itemsOf(next));
    // The items that remain may have changed, so a shorter collection counts only its lost length.
    const removedCount = isReset ? Math.max(1, items.length) : sizeOf(old) - sizeOf(next);
    const others = (state: State): unknown[] => valuesWithin({ ...state, [field]: undefined });
    const added = without(others(after), others(before));
    return items.length - without(items, added).length < removedCount;
  };
  const field = Object.keys(before).find(isLost);
  if (field === undefined) return undefined;
  return (
    `expected migrate to keep the data in ${field}, but ${formatValue(before[field])} became ` +
    `${formatValue(after[field])}; if that is intended, export checkMigration(before, after)`
  );
}

/** Returns the values of a container, or else the value itself. */
function itemsOf(value: unknown): unknown[] {
  if (value instanceof Map || value instanceof Set) return [...value.values()];
  const isLeaf = Object(value) !== value || value instanceof Date || value instanceof Uint8Array;
  return isLeaf ? [value] : Object.values(value as object);
}

/** Returns the values at every depth. */
function valuesWithin(root: object): unknown[] {
  const values: unknown[] = [];
  const reached = new Set<unknown>([root]);
  for (const parent of reached) {
    for (const item of itemsOf(parent)) {
      if (Object.is(item, parent)) continue;
      values.push(item);
      reached.add(item);
    }
  }
  return values;
}

/** Subtracts one multiset from another, and compares by value. */
function without(values: readonly unknown[], removed: readonly unknown[]): unknown[] {
  const rest = [...values];
  for (const value of removed) {
    const at = rest.findIndex((each) => isDeepStrictEqual(each, value));
    if (at >= 0) rest.splice(at, 1);
  }
  return rest;
}

function sizeOf(value: unknown): number {
  if (value instanceof Map || value instanceof Set) return value.size;
  return Array.isArray(value) ? value.length : Number.NaN;
}
