/**
 * Assertions for the invariants of the core and of the packages around it. An assertion states what
 * no input, stored data or fault can violate, and takes constant time on a hot path.
 */

/**
 * Thrown when an invariant is violated. The process must exit; every vote and
 * acknowledgment that it sent is already durable.
 */
export class AssertionError extends Error {
  override readonly name = "AssertionError";
}

/**
 * Throws unless `condition` holds, in production too. If the message is expensive to build, call
 * `fail` inside an `if` instead.
 */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}

export function fail(message: string): never {
  throw new AssertionError(message);
}
