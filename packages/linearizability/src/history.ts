/**
 * The types of a client history. All times come from one monotonic clock, in any unit. An operation
 * takes effect at a single instant between `call` and `return`, inclusive.
 */

/**
 * The outcome of an operation. `fail` means that it had no effect and never will. `unknown` means
 * that it may have taken effect or still may, as after a timeout or a broken connection.
 */
export type Outcome = "ok" | "fail" | "unknown";

/** The value of a key, or null where the key is absent. */
export type Value = string | null;

export type Action =
  | { readonly kind: "put"; readonly key: string; readonly value: string }
  /** A read, where `value` is the result that the client received. */
  | { readonly kind: "get"; readonly key: string; readonly value: Value }
  | { readonly kind: "delete"; readonly key: string }
  /**
   * Compare-and-swap: writes `value` if the key holds `expected`. `swapped` may be null unless the
   * outcome is `ok`.
   */
  | {
      readonly kind: "cas";
      readonly key: string;
      readonly expected: Value;
      readonly value: string;
      readonly swapped: boolean | null;
    }
  /**
   * A transaction: applies `writes` atomically if every `compare` holds, and otherwise writes
   * nothing. `reads` are the returned values, as of after the writes. `succeeded` may be null
   * unless the outcome is `ok`.
   */
  | {
      readonly kind: "txn";
      readonly compare: readonly KeyValue[];
      readonly writes: readonly KeyValue[];
      readonly reads: readonly KeyValue[];
      readonly succeeded: boolean | null;
    };

/** A key and its value. A null value means that the key is absent or is being deleted. */
export interface KeyValue {
  readonly key: string;
  readonly value: Value;
}

export interface Operation {
  /** The client id, which selects the row in the HTML report and does not affect the verdict. */
  readonly client: number;
  readonly action: Action;
  readonly call: number;
  /** The time of the response, or null if none arrived. */
  readonly return: number | null;
  readonly outcome: Outcome;
}

/**
 * A period during which a fault was active. The HTML report shades this period behind the
 * operations.
 */
export interface FaultBand {
  readonly label: string;
  /** Start time, on the clock of the history. */
  readonly from: number;
  /** End time, or null if the fault lasts to the end of the history. */
  readonly to: number | null;
}

/** Returns the distinct keys that an action touches. */
export function keysOf(action: Action): readonly string[] {
  if (action.kind !== "txn") return [action.key];
  const keys = new Set<string>();
  for (const list of [action.compare, action.writes, action.reads]) {
    for (const { key } of list) keys.add(key);
  }
  return [...keys];
}

/** Returns true if a read or a comparison completed. Any history without one is linearizable. */
export function hasCompletedRead(history: readonly Operation[]): boolean {
  return history.some(({ action, outcome }) => {
    if (outcome !== "ok") return false;
    if (action.kind === "txn") return action.compare.length + action.reads.length > 0;
    return action.kind === "get" || action.kind === "cas";
  });
}
