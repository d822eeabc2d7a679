/** Corruptions that make a history look like the output of a faulty store or client. */
import type { Action, Operation, Value } from "../history.ts";
import { pickRandom, generateHistory } from "./histories.ts";
import type { Rng, HistoryShape } from "./histories.ts";

export type Corruption = (history: readonly Operation[], rng: Rng) => Operation[];

type Get = Operation & { readonly action: Action & { readonly kind: "get" } };
type Cas = Operation & { readonly action: Action & { readonly kind: "cas" } };

/** Swaps the results of two reads of one key that returned different values, if there are any. */
export function swapReads(history: readonly Operation[], rng: Rng): Operation[] {
  const reads = history.filter(isRead);
  for (let tries = 0; reads.length > 0 && tries < 100; tries += 1) {
    const [left, right] = [pickRandom(reads, rng), pickRandom(reads, rng)];
    if (left.action.key !== right.action.key || left.action.value === right.action.value) continue;
    return history.map((operation) => {
      if (operation === left) return { ...left, action: right.action };
      return operation === right ? { ...right, action: left.action } : operation;
    });
  }
  return [...history];
}

/** Moves the return of a random operation to the time of its call. */
export function moveReturn(history: readonly Operation[], rng: Rng): Operation[] {
  const completed = history.filter(({ outcome }) => outcome === "ok");
  if (completed.length === 0) return [...history];
  const victim = pickRandom(completed, rng);
  return history.map((operation) =>
    operation === victim ? { ...victim, return: victim.call } : operation,
  );
}

/** Makes a read return the result of another read that returned before it was called. */
export function readStale(history: readonly Operation[], rng: Rng): Operation[] {
  return replaceRead(history, rng, (victim, reads) => {
    const older = reads.filter(
      ({ return: end, action }) =>
        action.key === victim.action.key &&
        end! < victim.call &&
        action.value !== victim.action.value,
    );
    return older.length === 0 ? undefined : pickRandom(older, rng).action.value;
  });
}

/** Makes a read return a value that was never written. */
export function readUnwritten(history: readonly Operation[], rng: Rng): Operation[] {
  return replaceRead(history, rng, () => "never written");
}

/** Swaps the results of a read and the next read of its key that returned a different value. */
export function reorderReads(history: readonly Operation[], rng: Rng): Operation[] {
  const reads = history.filter(isRead);
  const early = pickRandom(reads, rng);
  const late = reads.find(
    ({ call, action: { key, value } }) =>
      call > early.return! && key === early.action.key && value !== early.action.value,
  );
  if (late === undefined) return [...history];
  return history.map((operation) => {
    if (operation === early) return { ...early, action: late.action };
    return operation === late ? { ...late, action: early.action } : operation;
  });
}

/** Makes the value of a write of unknown outcome reappear after it was read and overwritten. */
export function resurrectValue(history: readonly Operation[], rng: Rng): Operation[] {
  const open = new Set<string>();
  for (const { action, outcome } of history) {
    if (outcome === "unknown" && action.kind === "put") open.add(`${action.key} ${action.value}`);
  }
  const reads = history.filter(isRead);
  const first = reads.filter(({ action }) => open.has(`${action.key} ${action.value}`));
  if (first.length === 0) return [...history];
  const seen = pickRandom(first, rng);
  return replaceRead(history, rng, (victim) => {
    const { key, value } = victim.action;
    if (key !== seen.action.key || value === seen.action.value) return undefined;
    const gone = reads.some(
      ({ action, call, return: end }) =>
        action.key === key &&
        action.value !== seen.action.value &&
        call > seen.return! &&
        end! < victim.call,
    );
    return gone ? seen.action.value : undefined;
  });
}

/** Inverts the `swapped` result of a random cas. */
export function flipSwapped(history: readonly Operation[], rng: Rng): Operation[] {
  const completed = history.filter(
    (operation): operation is Cas => operation.action.kind === "cas" && operation.outcome === "ok",
  );
  if (completed.length === 0) return [...history];
  const victim = pickRandom(completed, rng);
  return history.map((operation) =>
    operation === victim
      ? { ...victim, action: { ...victim.action, swapped: !victim.action.swapped! } }
      : operation,
  );
}

export type HistoryGenerator = (shape: HistoryShape, rng: Rng) => Operation[];

const corruptedBy =
  (corrupt: Corruption): HistoryGenerator =>
  (shape, rng) =>
    corrupt(generateHistory(shape, rng), rng);
const losing =
  (lost: number): HistoryGenerator =>
  (shape, rng) =>
    generateHistory({ ...shape, lost }, rng);

/**
 * History generators by name. `good` is linearizable, and the others are corrupted, although a
 * corruption does not always cause a violation.
 */
export const HISTORY_GENERATORS: Readonly<Record<string, HistoryGenerator>> = {
  good: generateHistory,
  "a stale read": corruptedBy(readStale),
  "a write lost": losing(1),
  "ten writes lost": losing(10),
  "a value from nowhere": corruptedBy(readUnwritten),
  "two reads swapped": corruptedBy(swapReads),
  "two reads out of order": corruptedBy(reorderReads),
  "a write that reappears": corruptedBy(resurrectValue),
  "swapped said wrongly": corruptedBy(flipSwapped),
  "a return too early": corruptedBy(moveReturn),
};

/**
 * Replaces the result of one read. Starting at a random position, picks the first read for which
 * `replacement` returns a value.
 */
function replaceRead(
  history: readonly Operation[],
  rng: Rng,
  replacement: (victim: Get, reads: readonly Get[]) => Value | undefined,
): Operation[] {
  const reads = history.filter(isRead);
  const start = rng.integer(0, Math.max(0, reads.length - 1));
  for (const victim of [...reads.slice(start), ...reads.slice(0, start)]) {
    const value = replacement(victim, reads);
    if (value === undefined) continue;
    return history.map((operation) =>
      operation === victim ? { ...victim, action: { ...victim.action, value } } : operation,
    );
  }
  return [...history];
}

function isRead(operation: Operation): operation is Get {
  return operation.action.kind === "get" && operation.outcome === "ok";
}
