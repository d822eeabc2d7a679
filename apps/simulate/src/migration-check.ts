/** Makes a simulated migration throw if it loses data. */
import { isDeepStrictEqual } from "node:util";
import { defineStateMachine, formatValue } from "@raftarium/node/machine";
import type { ApplyContext, StateMachineDefinition } from "@raftarium/node/machine";

type State = Record<string, unknown>;
type Migrate = (state: State, context: ApplyContext) => State;

/** @param checkMigration the module's export of that name, which replaces the default check */
export function withMigrationCheck(
  definition: StateMachineDefinition,
  checkMigration: unknown,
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
    if (verdict === false) throw new Error("checkMigration returned false");
    if (typeof verdict === "string") throw new Error(verdict);
    return after;
  };
  // The properties of `migrate` say to which version it belongs.
  return defineStateMachine({ ...definition, migrate: Object.assign(checked, migrate) as never });
}

/** Finds a field that both versions have, and that was reset to its initial value or has lost items. */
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
    return isDeepStrictEqual(next, initialAfter[field]) || sizeOf(next) < sizeOf(old);
  };
  const field = Object.keys(before).find(isLost);
  if (field === undefined) return undefined;
  return (
    `expected migrate to keep the data in ${field}, but ${formatValue(before[field])} became ` +
    `${formatValue(after[field])}; if that is intended, export checkMigration(before, after)`
  );
}

function sizeOf(value: unknown): number {
  if (value instanceof Map || value instanceof Set) return value.size;
  return Array.isArray(value) ? value.length : Number.NaN;
}
