/**
 * Tracks the pending moves, which have been called but have not returned. Each pending move owns
 * one bit position in the bitsets that record which moves require or write a cell.
 */
import type { Move, Moves } from "./moves.ts";

/** A write of unknown outcome is overdue after this many events per client since its call. */
const OVERDUE_TURNS = 6;

/** Precomputed data that every search over the same moves shares. */
export interface Plan extends Moves {
  /** Calls and returns in time order, encoded as twice the move's index, plus one for a return. */
  readonly events: Int32Array;
  /** For each move, the index of its call and of its return in `events`. */
  readonly callEvents: Int32Array;
  readonly returnEvents: Int32Array;
  /** The maximum number of non-optional moves that are pending at the same time. */
  readonly clientCount: number;
  /** The bit position of each move in the bitsets. It is reused after the move returns. */
  readonly seats: Int32Array;
  /** The length of one bitset in 32-bit words. */
  readonly words: number;
}

export function planOf(prepared: Moves): Plan {
  const { moves } = prepared;
  const times = (event: number): number =>
    (event & 1) === 0 ? moves[event >> 1]!.call : moves[event >> 1]!.return;
  // Intervals are closed, so calls sort first at equal times. Optional moves return last, so that
  // other moves that return at the same time can still observe their writes.
  const rank = (event: number): number =>
    (event & 1) === 0 ? 0 : moves[event >> 1]!.optional ? 2 : 1;
  const events = Int32Array.from({ length: moves.length * 2 }, (_, event) => event);
  events.sort(
    (left, right) => times(left) - times(right) || rank(left) - rank(right) || left - right,
  );
  const seats = new Int32Array(moves.length);
  const free: number[] = [];
  let [seatCount, busyCount, clientCount] = [0, 0, 0];
  const callEvents = new Int32Array(moves.length);
  const returnEvents = new Int32Array(moves.length);
  for (const [place, event] of events.entries()) {
    const at = event >> 1;
    ((event & 1) === 0 ? callEvents : returnEvents)[at] = place;
    if ((event & 1) === 1) free.push(seats[at]!);
    else seats[at] = free.pop() ?? seatCount++;
    if (!moves[at]!.optional) busyCount += (event & 1) === 0 ? 1 : -1;
    clientCount = Math.max(clientCount, busyCount);
  }
  const words = Math.max(1, Math.ceil(seatCount / 32));
  return { ...prepared, events, callEvents, returnEvents, clientCount, seats, words };
}

/** Returns true for a blind write: an unconditional write of one key, which can go unobserved. */
export function isBlind({ requires, refuses, writes }: Move): boolean {
  return requires.length === 0 && refuses.length === 0 && writes.length === 1;
}

export class Pending {
  /** For each cell, the bitset of pending non-optional moves that require it. */
  readonly needs: Int32Array;
  /** For each cell, the bitset of read-only moves whose only condition is that it holds. */
  readonly readers: Int32Array;
  /** For each cell, the bitset of read-only moves whose only condition is that it does not hold. */
  readonly refusers: Int32Array;
  readonly writers: Int32Array;
  readonly blindWriters: Int32Array;
  /** For each cell, the bitset of moves that require it and also write. */
  readonly users: Int32Array;
  /** For each slot, the bitset of pending blind writes. */
  readonly blindOfSlot: Int32Array;
  readonly refusersOfSlot: Int32Array;
  /**
   * Pending blind writes. This list and the following are sorted by return, optional moves last.
   */
  readonly blind: number[] = [];
  /** Pending writes that are not blind, indexed by the first cell that they require. */
  readonly swapsFrom: readonly number[][];
  readonly swapsFromAny: number[] = [];
  /** Pending non-optional moves that require at least one cell. */
  readonly owing: number[] = [];
  /** Pending read-only moves with more than one condition. */
  readonly wideLooks: number[] = [];
  /** The pending move at each bit position, or -1 if the position is free. */
  readonly bySeat: Int32Array;
  /** For each cell, the number of moves that require or exclude it and have not returned yet. */
  readonly looksLeft: Int32Array;
  readonly #plan: Plan;
  readonly #isWide: Uint8Array;

  constructor(plan: Plan) {
    const { words, slotOf, slotCount, moves } = plan;
    this.#plan = plan;
    this.#isWide = Uint8Array.from(moves, ({ requires, refuses, writes }) => {
      const slots = [...requires, ...refuses, ...writes].map((cell) => slotOf[cell]);
      return slots.some((slot) => slot !== slots[0]) ? 1 : 0;
    });
    const perCell = (): Int32Array => new Int32Array(slotOf.length * words);
    this.needs = perCell();
    this.readers = perCell();
    this.refusers = perCell();
    this.writers = perCell();
    this.blindWriters = perCell();
    this.users = perCell();
    this.blindOfSlot = new Int32Array(slotCount * words);
    this.refusersOfSlot = new Int32Array(slotCount * words);
    this.swapsFrom = slotOf.map(() => []);
    this.bySeat = new Int32Array(words * 32).fill(-1);
    this.looksLeft = new Int32Array(slotOf.length);
    for (const at of moves.keys()) this.#countLooks(at, 1);
  }

  /** Returns true if a move touches more than one key. */
  isWide(at: number): boolean {
    return this.#isWide[at] === 1;
  }

  /** Returns true for a write of unknown outcome so old that it is unlikely to take effect now. */
  isOverdue(at: number, event: number): boolean {
    const { moves, callEvents, clientCount } = this.#plan;
    return moves[at]!.optional && callEvents[at]! + OVERDUE_TURNS * clientCount < event;
  }

  call(at: number): void {
    const { moves, seats } = this.#plan;
    this.bySeat[seats[at]!] = at;
    this.#turnBits(at);
    for (const list of this.#listsOf(at)) {
      let place = list.length;
      while (place > 0 && this.#isBefore(moves[at]!, moves[list[place - 1]!]!)) place -= 1;
      list.splice(place, 0, at);
    }
  }

  end(at: number): void {
    this.#remove(at);
    this.#countLooks(at, -1);
  }

  /** Reverts the most recent event, given in the encoding of `Plan.events`. */
  undo(event: number): void {
    const at = event >> 1;
    if ((event & 1) === 0) return this.#remove(at);
    this.call(at);
    this.#countLooks(at, 1);
  }

  #remove(at: number): void {
    this.bySeat[this.#plan.seats[at]!] = -1;
    this.#turnBits(at);
    for (const list of this.#listsOf(at)) list.splice(list.indexOf(at), 1);
  }

  #countLooks(at: number, change: number): void {
    const { requires, refuses } = this.#plan.moves[at]!;
    for (const cell of requires) this.looksLeft[cell]! += change;
    for (const cell of refuses) this.looksLeft[cell]! += change;
  }

  /** Orders moves by return time, with optional moves last. */
  #isBefore(left: Move, right: Move): boolean {
    if (left.optional !== right.optional) return right.optional;
    return left.return < right.return;
  }

  #listsOf(at: number): number[][] {
    const move = this.#plan.moves[at]!;
    const { requires, refuses, writes, optional } = move;
    const lists: number[][] = [];
    if (isBlind(move)) lists.push(this.blind);
    else if (writes.length > 0) {
      const from = requires[0];
      lists.push(from === undefined ? this.swapsFromAny : this.swapsFrom[from]!);
    }
    if (requires.length > 0 && !optional) lists.push(this.owing);
    if (writes.length === 0 && requires.length + refuses.length > 1) lists.push(this.wideLooks);
    return lists;
  }

  #turnBits(at: number): void {
    const { seats, words, slotOf, moves } = this.#plan;
    const { requires, refuses, writes, optional } = moves[at]!;
    const [word, bit] = [seats[at]! >> 5, 1 << (seats[at]! & 31)];
    const looks = writes.length === 0;
    const turn = (sets: Int32Array, row: number): void => {
      sets[row * words + word]! ^= bit;
    };
    for (const cell of requires) {
      if (!optional) turn(this.needs, cell);
      if (!looks) turn(this.users, cell);
      else if (requires.length === 1 && refuses.length === 0) turn(this.readers, cell);
    }
    if (refuses.length === 1 && requires.length === 0) {
      turn(this.refusers, refuses[0]!);
      turn(this.refusersOfSlot, slotOf[refuses[0]!]!);
    }
    for (const cell of writes) turn(this.writers, cell);
    if (isBlind(moves[at]!)) {
      turn(this.blindWriters, writes[0]!);
      turn(this.blindOfSlot, slotOf[writes[0]!]!);
    }
  }
}
