/** Runs a user's invariant, and interprets what it returns or throws. */
import { formatValue } from "@raftarium/node/machine";
import { exhaustionOf } from "@raftarium/simulator/sequence";

const MESSAGE_CHARACTERS_MAX = 1000;

/**
 * Returns a description of the violation, or null if there is none.
 *
 * @param getState returns the value that the invariant checks
 * @throws Error if a resource has run out, which says nothing about the state
 */
export function runInvariant(
  invariant: ((state: object) => unknown) | null,
  getState: () => object,
  onUnchecked: (reason: string) => void = () => {},
): string | null {
  if (invariant === null) {
    onUnchecked('the module has none; export a function named "invariant"');
    return null;
  }
  try {
    const verdict = invariant(getState());
    if (verdict === false) return "the invariant returned false";
    if (typeof verdict === "string") return verdict;
    const ignored = nameOfIgnored(verdict);
    if (ignored !== null)
      onUnchecked(
        `it returned ${ignored}, which counts as a pass; return false or a message for a violation`,
      );
    return null;
  } catch (error) {
    if (exhaustionOf(error) !== undefined) throw error;
    const { message = error } = Object(error) as { message?: unknown };
    return typeof message === "string"
      ? message.slice(0, MESSAGE_CHARACTERS_MAX)
      : formatValue(error);
  }
}

/** Names a value that may be meant as a violation. A schema's `parse` returns other objects. */
function nameOfIgnored(verdict: unknown): string | null {
  if (verdict instanceof Promise) return "a promise";
  if (verdict instanceof Error) return "an error";
  return Array.isArray(verdict) && verdict.length > 0 ? "a list" : null;
}
