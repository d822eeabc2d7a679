/**
 * Tracks the pending operations (moves), which have been called but have not returned. Each owns
 * one bit position in the bitsets that record which operations require or write each key-value pair
 * (cell).
 */
import { insertAt, removeFrom } from "./lists.ts";
import type { Move, CompiledMoves } from "./moves.ts";

/** A write of unknown outcome is overdue after this many events per client since its call. */
const OVERDUE_EVENTS_PER_CLIENT = 6;

/** Precomputed data that is shared by all searches over the same operations. */
export interface SearchPlan extends CompiledMoves {
  /** Calls and returns in time order, encoded as twice the move's index, plus one for a return. */
  readonly events: Int32Array;
  /** For each operation in `moves`, the index of its call and of its return in `events`. */
  readonly callEvents: Int32Array;
  readonly returnEvents: Int32Array;
  /** The maximum number of non-optional operations that are pending at the same time. */
  readonly clientCount: number;
  /**
   * The bit position of each operation in the bitsets. A position is reused after its operation
   * returns.
   */
  readonly bitIndexes: Int32Array;
  /** The length of one bitset in 32-bit words. */
  readonly words: number;
}

export function searchPlanOf(prepared: CompiledMoves): SearchPlan {
  const { moves, slotCount, slotOf } = prepared;
  const events = sortEvents(moves);
  const bitIndexes = new Int32Array(moves.length);
  const free: number[] = [];
  let [bitIndexCount, busyCount, clientCount] = [0, 0, 0];
  const callEvents = new Int32Array(moves.length);
  const returnEvents = new Int32Array(moves.length);
  for (let position = 0; position < events.length; position += 1) {
    const event = events[position]!;
    const at = event >> 1;
    ((event & 1) === 0 ? callEvents : returnEvents)[at] = position;
    if ((event & 1) === 1) free.push(bitIndexes[at]!);
    else bitIndexes[at] = free.pop() ?? bitIndexCount++;
    if (!moves[at]!.optional) busyCount += (event & 1) === 0 ? 1 : -1;
    clientCount = Math.max(clientCount, busyCount);
  }
  const words = Math.max(1, Math.ceil(bitIndexCount / 32));
  return {
    moves,
    slotCount,
    slotOf,
    events,
    callEvents,
    returnEvents,
    clientCount,
    bitIndexes,
    words,
  };
}

function sortEvents(moves: readonly Move[]): Int32Array {
  const times: number[] = [];
  for (const move of moves) times.push(move.call, move.return);
  // Intervals are closed, so calls sort before returns at equal times. Operations of unknown
  // outcome return last, so that other operations that return at the same time can still observe
  // their writes.
  const rank = (event: number): number =>
    (event & 1) === 0 ? 0 : moves[event >> 1]!.optional ? 2 : 1;
  // The events are nearly sorted, which only the sort of a plain array exploits. It is also stable.
  const events = times.map((_, event) => event);
  events.sort((left, right) => times[left]! - times[right]! || rank(left) - rank(right));
  return new Int32Array(events);
}

/** Returns true for a blind write: an unconditional write of one key, which can go unobserved. */
export function isBlindWrite({ requires, excludes, writes }: Move): boolean {
  return requires.length === 0 && excludes.length === 0 && writes.length === 1;
}

export class PendingMoves {
  /**
   * For each cell (key-value pair), the bitset of pending non-optional operations that require the
   * key to hold that value.
   */
  readonly needs: Int32Array;
  /**
   * For each cell (key-value pair), the bitset of read-only operations whose only condition is that
   * the key holds that value.
   */
  readonly readers: Int32Array;
  /**
   * For each cell (key-value pair), the bitset of read-only operations whose only condition is that
   * the key does not hold that value.
   */
  readonly excluders: Int32Array;
  readonly writers: Int32Array;
  readonly blindWriters: Int32Array;
  /**
   * For each cell (key-value pair), the bitset of operations that require the key to hold that
   * value and that also write.
   */
  readonly conditionalWriters: Int32Array;
  /** For each key, the bitset of pending blind writes. */
  readonly blindOfSlot: Int32Array;
  readonly excludersOfSlot: Int32Array;
  /**
   * Pending blind writes. This list and the following ones are sorted by return time, with
   * operations of unknown outcome last.
   */
  readonly blind: number[] = [];
  /**
   * Pending writes that are not blind, indexed by the first cell (key-value pair) that they
   * require.
   */
  readonly swapsFrom: readonly number[][];
  readonly swapsFromAny: number[] = [];
  /** Pending non-optional operations that require at least one key to hold a specific value. */
  readonly requiring: number[] = [];
  /** Pending read-only operations with more than one condition. */
  readonly multiConditionReads: number[] = [];
  /**
   * The pending operation that owns each bit position in the bitsets, or -1 if the position is
   * free.
   */
  readonly moveByBit: Int32Array;
  /**
   * For each cell (key-value pair), the number of operations that require or exclude it and have
   * not returned yet.
   */
  readonly observersLeft: Int32Array;
  readonly #plan: SearchPlan;
  readonly #isMultiKey: readonly boolean[];

  constructor(plan: SearchPlan) {
    const { words, slotOf, slotCount, moves } = plan;
    this.#plan = plan;
    this.#isMultiKey = moves.map(({ requires, excludes, writes }) => {
      if (slotCount === 1) return false;
      const slots = [...requires, ...excludes, ...writes].map((cell) => slotOf[cell]);
      return slots.some((slot) => slot !== slots[0]);
    });
    const perCell = (): Int32Array => new Int32Array(slotOf.length * words);
    this.needs = perCell();
    this.readers = perCell();
    this.excluders = perCell();
    this.writers = perCell();
    this.blindWriters = perCell();
    this.conditionalWriters = perCell();
    this.blindOfSlot = new Int32Array(slotCount * words);
    this.excludersOfSlot = new Int32Array(slotCount * words);
    this.swapsFrom = slotOf.map(() => []);
    this.moveByBit = new Int32Array(words * 32).fill(-1);
    this.observersLeft = new Int32Array(slotOf.length);
    for (let at = 0; at < moves.length; at += 1) this.#countObservers(at, 1);
  }

  /** Returns true if operation `at` touches more than one key. */
  isMultiKey(at: number): boolean {
    return this.#isMultiKey[at]!;
  }

  /** Returns true for a write of unknown outcome so old that it is unlikely to take effect now. */
  isOverdue(at: number, event: number): boolean {
    const { moves, callEvents, clientCount } = this.#plan;
    return moves[at]!.optional && callEvents[at]! + OVERDUE_EVENTS_PER_CLIENT * clientCount < event;
  }

  call(at: number): void {
    const { moves, bitIndexes } = this.#plan;
    this.moveByBit[bitIndexes[at]!] = at;
    this.#toggleBits(at);
    for (const list of this.#listsOf(at)) {
      let position = list.length;
      while (position > 0 && this.#isBefore(moves[at]!, moves[list[position - 1]!]!)) position -= 1;
      insertAt(list, position, at);
    }
  }

  end(at: number): void {
    this.#remove(at);
    this.#countObservers(at, -1);
  }

  /** Reverts the most recent event, given in the encoding of `SearchPlan.events`. */
  undo(event: number): void {
    const at = event >> 1;
    if ((event & 1) === 0) return this.#remove(at);
    this.call(at);
    this.#countObservers(at, 1);
  }

  #remove(at: number): void {
    this.moveByBit[this.#plan.bitIndexes[at]!] = -1;
    this.#toggleBits(at);
    for (const list of this.#listsOf(at)) removeFrom(list, at);
  }

  #countObservers(at: number, change: number): void {
    const { requires, excludes } = this.#plan.moves[at]!;
    for (const cell of requires) this.observersLeft[cell]! += change;
    for (const cell of excludes) this.observersLeft[cell]! += change;
  }

  /** Orders operations by return time, with those of unknown outcome last. */
  #isBefore(left: Move, right: Move): boolean {
    if (left.optional !== right.optional) return right.optional;
    return left.return < right.return;
  }

  #listsOf(at: number): number[][] {
    const move = this.#plan.moves[at]!;
    const { requires, excludes, writes, optional } = move;
    const lists: number[][] = [];
    if (isBlindWrite(move)) lists.push(this.blind);
    else if (writes.length > 0) {
      const from = requires[0];
      lists.push(from === undefined ? this.swapsFromAny : this.swapsFrom[from]!);
    }
    if (requires.length > 0 && !optional) lists.push(this.requiring);
    if (writes.length === 0 && requires.length + excludes.length > 1)
      lists.push(this.multiConditionReads);
    return lists;
  }

  #toggleBits(at: number): void {
    const { bitIndexes, words, slotOf, moves } = this.#plan;
    const { requires, excludes, writes, optional } = moves[at]!;
    const [word, bit] = [bitIndexes[at]! >> 5, 1 << (bitIndexes[at]! & 31)];
    const isReadOnly = writes.length === 0;
    const toggle = (sets: Int32Array, row: number): void => {
      sets[row * words + word]! ^= bit;
    };
    for (const cell of requires) {
      if (!optional) toggle(this.needs, cell);
      if (!isReadOnly) toggle(this.conditionalWriters, cell);
      else if (requires.length === 1 && excludes.length === 0) toggle(this.readers, cell);
    }
    if (excludes.length === 1 && requires.length === 0) {
      toggle(this.excluders, excludes[0]!);
      toggle(this.excludersOfSlot, slotOf[excludes[0]!]!);
    }
    for (const cell of writes) toggle(this.writers, cell);
    if (isBlindWrite(moves[at]!)) {
      toggle(this.blindWriters, writes[0]!);
      toggle(this.blindOfSlot, slotOf[writes[0]!]!);
    }
  }
}
