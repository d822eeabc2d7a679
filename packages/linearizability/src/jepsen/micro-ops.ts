/** Decomposes a Jepsen operation into micro-operations: reads, writes, appends and cas. */
import { isList, datumToName, formatDatum, type JepsenDatum } from "./datum.ts";
import type { JepsenCall } from "./calls.ts";

export type MicroOp =
  | {
      readonly kind: "read" | "write" | "append";
      readonly key: string;
      readonly value: JepsenDatum;
    }
  | {
      readonly kind: "cas";
      readonly key: string;
      readonly from: JepsenDatum;
      readonly to: JepsenDatum;
    };

export interface DecomposedCall {
  readonly call: JepsenCall;
  readonly steps: readonly MicroOp[];
}

/** The key that is used for a history with a single, unnamed register. */
const DEFAULT_KEY = "register";

const KINDS: Readonly<Record<string, "read" | "write" | "append">> = {
  r: "read",
  read: "read",
  get: "read",
  w: "write",
  write: "write",
  put: "write",
  append: "append",
};

export function isSupportedOperation(f: string): boolean {
  return f === "txn" || f === "cas" || Object.hasOwn(KINDS, f);
}

/** Returns true if a call that `microOpsOf` rejects has completed a read or a comparison. */
export function hasUnparsedRead({ invocation: { f, value }, outcome }: JepsenCall): boolean {
  if (outcome !== "ok") return false;
  const steps = isList(value) ? value.filter(isList) : [];
  const names = [f, ...steps.map(([name]) => datumToName(name))];
  return names.some((name) => name === "cas" || KINDS[name] === "read");
}

function isPair(value: JepsenDatum): value is readonly [JepsenDatum, JepsenDatum] {
  return isList(value) && value.length === 2;
}

/**
 * Returns true if every operation names its register in its value, as jepsen.independent does: `[0
 * nil]` reads register 0, and `[0 [3 4]]` is a cas on it.
 */
export function usesIndependentRegisters(calls: readonly JepsenCall[]): boolean {
  const invocations = calls
    .map(({ invocation: { f, value, key } }) => ({ f, value, key }))
    .filter(({ f, key }) => key === undefined && (f === "cas" || KINDS[f] !== undefined));
  return (
    invocations.length > 0 &&
    invocations.every(({ f, value }) => {
      if (!isPair(value)) return false;
      return f === "cas" ? isPair(value[1]) : KINDS[f] !== "read" || value[1] === null;
    })
  );
}

/** Returns the micro-operations of a call, or null if the operation is not supported. */
export function microOpsOf(
  { invocation, completion, outcome }: JepsenCall,
  independent: boolean,
): readonly MicroOp[] | null {
  const { f, key: named } = invocation;
  // Any other completion may have an error, such as `:timed-out`, in place of the value.
  const value = outcome === "ok" ? (completion.value ?? invocation.value) : invocation.value;
  if (f === "txn") return transactionMicroOps(value);
  const isKeyed = independent && named === undefined && isPair(value);
  const key =
    named !== undefined ? formatDatum(named) : isKeyed ? formatDatum(value[0]) : DEFAULT_KEY;
  const content = isKeyed ? value[1] : value;
  const kind = KINDS[f];
  if (kind !== undefined) return [{ kind, key, value: content }];
  if (f !== "cas" || !isPair(content)) return null;
  return [{ kind: "cas", key, from: content[0], to: content[1] }];
}

/** Parses the value of a transaction, such as `[[:r 1 nil] [:append 2 9] [:w 3 1]]`. */
function transactionMicroOps(value: JepsenDatum): readonly MicroOp[] | null {
  if (!isList(value)) return null;
  const steps: MicroOp[] = [];
  for (const one of value) {
    const [name, key, content] = isList(one) ? one : [];
    const kind = KINDS[datumToName(name)];
    if (kind === undefined || key === undefined) return null;
    steps.push({ kind, key: formatDatum(key), value: content ?? null });
  }
  return steps;
}
