/**
 * Orders the puts and gets of one key without a search, if no two puts write the same value. Each
 * get then identifies its put, so a put and its gets form a block that no other operation can
 * interrupt, and only the blocks need sorting (Gibbons and Korach, "Testing shared memories", 1997).
 */
import type { Operation, Value } from "./history.ts";
import { returnTimeOf } from "./steps.ts";

interface Block {
  /** The put, followed by its gets in the order of their calls. */
  readonly operations: Operation[];
  firstReturn: number;
  lastCall: number;
}

/**
 * Returns a linearization, or null if there is none or the operations have another form. The search
 * decides those cases, and explains a violation.
 *
 * @param operations one partition of a history, as `partitionHistory` returns it.
 */
export function linearizeUniqueValues(operations: readonly Operation[]): Operation[] | null {
  if (!operations.every(({ action }) => action.kind === "put" || action.kind === "get"))
    return null;
  const blocks = collectBlocks(operations.toSorted((left, right) => left.call - right.call));
  if (blocks === null) return null;
  // A block must precede another if its first return precedes the other's last call. Unless the
  // reverse also holds, which no order satisfies, it has the lower sum of the two times.
  blocks.sort(
    (left, right) => left.firstReturn + left.lastCall - (right.firstReturn + right.lastCall),
  );
  return concatenate(blocks);
}

/** Returns null if a value is written twice, or is read without being written. */
function collectBlocks(operations: readonly Operation[]): Block[] | null {
  // The key is absent before every operation.
  const absent: Block = { operations: [], firstReturn: -Infinity, lastCall: -Infinity };
  const blocks = new Map<Value, Block>([[null, absent]]);
  for (const put of operations) {
    if (put.action.kind !== "put") continue;
    if (blocks.has(put.action.value)) return null;
    // A caller's times may be dates, which cannot be added.
    blocks.set(put.action.value, {
      operations: [put],
      firstReturn: returnTimeOf(put).valueOf(),
      lastCall: put.call.valueOf(),
    });
  }
  for (const get of operations) {
    if (get.action.kind !== "get") continue;
    const block = blocks.get(get.action.value);
    if (block === undefined) return null;
    block.operations.push(get);
    block.firstReturn = Math.min(block.firstReturn, returnTimeOf(get));
    block.lastCall = Math.max(block.lastCall, get.call);
  }
  return [...blocks.values()];
}

/** Returns null if the order puts an operation after one that was called after its return. */
function concatenate(blocks: readonly Block[]): Operation[] | null {
  const order: Operation[] = [];
  let lastCall = -Infinity;
  for (const { operations } of blocks) {
    // A put of unknown outcome that nobody read need not have taken effect.
    if (operations.length === 1 && operations[0]!.outcome === "unknown") continue;
    for (const operation of operations) {
      if (returnTimeOf(operation) < lastCall) return null;
      lastCall = Math.max(lastCall, operation.call);
      order.push(operation);
    }
  }
  return order;
}
