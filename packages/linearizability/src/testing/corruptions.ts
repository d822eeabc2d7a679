/** Corruptions that make a history look like the output of a faulty store or client. */
import type { Action, Operation } from "../history.ts";
import { pickRandom, type Rng } from "./histories.ts";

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

function isRead(operation: Operation): operation is Get {
  return operation.action.kind === "get" && operation.outcome === "ok";
}
