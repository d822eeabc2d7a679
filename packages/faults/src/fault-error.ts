/** The error that is thrown for invalid faults and actions. */

/** Thrown for an invalid fault or action, before any state is changed. */
export class FaultError extends Error {
  override readonly name = "FaultError";
}

/** Throws a FaultError with the message `cannot <operation>: expected <expected>, got <found>`. */
export function throwFaultError(operation: string, expected: string, found: unknown): never {
  throw new FaultError(`cannot ${operation}: expected ${expected}, got ${String(found)}`);
}
