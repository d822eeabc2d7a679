/**
 * Until when a write of unknown outcome matters. It may take effect at any time after its call, or
 * never: if all of them stayed pending, a long history would have too many states.
 */
import type { Move, Moves } from "./moves.ts";
import { isBlind } from "./pending.ts";

type Draft = { -readonly [Name in keyof Move]: Move[Name] };

/**
 * Drops writes of unknown outcome that no operation can have seen, and lets the others end with the
 * last operation that can have.
 *
 * A refusal may be due to any write of another value. But most refusals need none of unknown outcome:
 * they fit into every order of the other operations.
 */
export function withoutUnseen({ moves, slotOf, slotCount }: Moves): Moves {
  const drafts: readonly Draft[] = moves.map((move) => ({ ...move }));
  const open = drafts.filter(({ optional }) => optional);
  const witnesses = witnessesOf(drafts, slotOf);
  const others = drafts.filter((draft) => !isRefusal(draft));
  const spares = sparesOf(drafts, slotOf);
  // All refusals are taken to fit. For those that may not, open writes last longer; then others may
  // no longer fit.
  let fitting = drafts.filter(isRefusal);
  let doubtful: readonly Draft[] = [];
  let helpers: ReadonlyMap<Draft, Draft>;
  for (;;) {
    helpers = helpersOf(doubtful, spares, slotOf);
    endOpen(open, [...others, ...doubtful.filter((draft) => !helpers.has(draft))], slotOf);
    const written = writtenTimes(drafts, slotOf);
    const still = new Set(fitting.filter((draft) => fitsAlways(draft, written, witnesses, slotOf)));
    if (still.size === fitting.length) break;
    fitting = [...still];
    doubtful = drafts.filter((draft) => isRefusal(draft) && !still.has(draft));
  }
  for (const [refusal, spare] of helpers) {
    spare.call = refusal.call;
    spare.return = refusal.return;
  }
  return { moves: drafts.filter((draft) => draft.call <= draft.return), slotOf, slotCount };
}

/**
 * Of writes of unknown outcome that would do the same, only the last `count` are pending: with few
 * values all others would be until the end. An order of what is left is one of the whole, but not the
 * other way round.
 *
 * @returns `all` itself, if there are no more than that.
 */
export function withFewAlike(all: Moves, count: number): Moves {
  const moves = [...all.moves];
  const byEffect = new Map<string, number[]>();
  let isChanged = false;
  for (const [at, { optional, requires, writes, call }] of all.moves.entries()) {
    if (!optional) continue;
    const effect = `${requires.join()} ${writes.join()}`;
    const alike = byEffect.get(effect) ?? [];
    byEffect.set(effect, alike);
    const oldest = alike.at(-count);
    alike.push(at);
    if (oldest === undefined) continue;
    const move = moves[oldest]!;
    if (call < move.call || call >= move.return) continue;
    moves[oldest] = { ...move, return: call };
    isChanged = true;
  }
  return isChanged ? { ...all, moves } : all;
}

/**
 * By slot, in order of call: writes of unknown outcome whose values nobody looks at. All that they
 * can do is to explain a refusal, just before it. Slots are left out where a refusal has several
 * conditions.
 */
function sparesOf(
  drafts: readonly Draft[],
  slotOf: readonly number[],
): ReadonlyMap<number, readonly Draft[]> {
  const lookedAt = new Set(drafts.flatMap(({ requires, refuses }) => [...requires, ...refuses]));
  const spares = new Map<number, Draft[]>();
  for (const draft of drafts) {
    const cell = draft.writes[0];
    if (cell === undefined || !draft.optional || !isBlind(draft) || lookedAt.has(cell)) continue;
    const slot = slotOf[cell]!;
    const list = spares.get(slot) ?? [];
    spares.set(slot, list);
    list.push(draft);
  }
  for (const { requires, refuses } of drafts) {
    if (requires.length + refuses.length < 2) continue;
    for (const cell of refuses) spares.delete(slotOf[cell]!);
  }
  return spares;
}

/**
 * A spare write for each refusal of a slot, if there are enough: then no other open write is needed
 * for them.
 *
 * @param refusals in order of call
 */
function helpersOf(
  refusals: readonly Draft[],
  spares: ReadonlyMap<number, readonly Draft[]>,
  slotOf: readonly number[],
): ReadonlyMap<Draft, Draft> {
  const slotFor = ({ refuses }: Draft): number => slotOf[refuses[0]!]!;
  const helpers = new Map<Draft, Draft>();
  const counts = new Map<number, number>();
  const lacking = new Set<number>();
  for (const refusal of refusals) {
    const slot = slotFor(refusal);
    const count = counts.get(slot) ?? 0;
    counts.set(slot, count + 1);
    const spare = spares.get(slot)?.[count];
    if (spare === undefined || spare.call > refusal.call) lacking.add(slot);
    else helpers.set(refusal, spare);
  }
  return new Map([...helpers].filter(([refusal]) => !lacking.has(slotFor(refusal))));
}

function isRefusal({ refuses, requires }: Draft): boolean {
  return refuses.length > 0 && requires.length === 0;
}

/** Between which times a cell can have been written. */
interface Written {
  from: number;
  to: number;
}

function writtenTimes(drafts: readonly Draft[], slotOf: readonly number[]): readonly Written[] {
  const times = slotOf.map(() => ({
    from: Number.POSITIVE_INFINITY,
    to: Number.NEGATIVE_INFINITY,
  }));
  // The first cell of each slot is the absence of its key, with which everything begins.
  for (const slot of new Set(slotOf)) times[slot]!.from = Number.NEGATIVE_INFINITY;
  for (const { writes, call, return: end } of drafts) {
    if (call > end) continue;
    for (const cell of writes) {
      times[cell]!.from = Math.min(times[cell]!.from, call);
      times[cell]!.to = Math.max(times[cell]!.to, end);
    }
  }
  return times;
}

/** An operation that certainly happened, and at which its slot had this value. */
interface Witness {
  readonly cell: number;
  readonly call: number;
  readonly return: number;
}

/** By slot, in order of call. */
function witnessesOf(
  drafts: readonly Draft[],
  slotOf: readonly number[],
): readonly (readonly Witness[])[] {
  const bySlot: Witness[][] = slotOf.map(() => []);
  for (const { requires, writes, call, return: end, optional } of drafts) {
    if (optional) continue;
    for (const cell of [...requires, ...writes]) {
      bySlot[slotOf[cell]!]!.push({ cell, call, return: end });
    }
  }
  return bySlot;
}

/**
 * Whether one of the refused values is certainly not there at some moment of the refusal: nobody
 * had begun to write it, or another value was there meanwhile, or after it was written last.
 */
function fitsAlways(
  { refuses, call, return: end }: Draft,
  written: readonly Written[],
  witnesses: readonly (readonly Witness[])[],
  slotOf: readonly number[],
): boolean {
  return refuses.some((cell) => {
    const { from, to } = written[cell]!;
    if (from >= call) return true;
    const list = witnesses[slotOf[cell]!]!;
    for (let at = firstAfter(list, Math.min(call, to)); at < list.length; at += 1) {
      const witness = list[at]!;
      if (witness.call > end) return false;
      const isLater = witness.call >= call || witness.call > to;
      if (isLater && witness.cell !== cell && witness.return <= end) return true;
    }
    return false;
  });
}

/** The place of the first one that was called at this time or later. */
function firstAfter(list: readonly Witness[], time: number): number {
  let [low, high] = [0, list.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (list[middle]!.call < time) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Lets open writes end with the last of `seers` that can have seen them. */
function endOpen(open: readonly Draft[], seers: readonly Draft[], slotOf: readonly number[]): void {
  const lookedAtUntil = new Float64Array(slotOf.length).fill(Number.NEGATIVE_INFINITY);
  /** By slot: an operation whose compares failed may have failed because of any value there. */
  const refusedUntil = new Float64Array(slotOf.length).fill(Number.NEGATIVE_INFINITY);
  const seenUntil = ({ writes }: Draft): number =>
    Math.max(...writes.map((cell) => Math.max(lookedAtUntil[cell]!, refusedUntil[slotOf[cell]!]!)));
  for (const { requires, refuses, optional, return: end } of seers) {
    if (optional) continue;
    for (const cell of requires) lookedAtUntil[cell] = Math.max(lookedAtUntil[cell]!, end);
    for (const cell of refuses) {
      refusedUntil[slotOf[cell]!] = Math.max(refusedUntil[slotOf[cell]!]!, end);
    }
  }
  // An optional move requires values, too: they matter as long as what it wrote may be seen.
  for (let changed = true; changed;) {
    changed = false;
    for (const draft of open) {
      const until = seenUntil(draft);
      for (const cell of draft.requires) {
        if (lookedAtUntil[cell]! >= until) continue;
        lookedAtUntil[cell] = until;
        changed = true;
      }
    }
  }
  for (const draft of open) draft.return = seenUntil(draft);
}
