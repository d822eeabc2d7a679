/**
 * Which configurations are the most promising: those that have used up little, owe little, and can
 * pay what they owe.
 */
import type { Pending, Plan } from "./pending.ts";
import { isBlind } from "./pending.ts";
import { bitCount } from "./records.ts";

/**
 * What a required value costs in the rating: if there are too few writes of it; and if only a blind
 * write can bring it back.
 */
const MISSING = 2;
const OUT_OF_REACH = 1;
/** What it costs to have used a write that is overdue: it could have served at any later time. */
const OVERDUE = 8;

export class Ratings {
  readonly #plan: Plan;
  readonly #pending: Pending;
  /**
   * The moves that count in the rating once they are used, and those that count while they are
   * owed.
   */
  readonly #usedOnes: Int32Array;
  readonly #owedOnes: Int32Array;
  readonly #overdueOnes: Int32Array;
  /** By cell. Valid if the cell's stamp is the present one. */
  readonly #stamps: Int32Array;
  readonly #supplies: Int32Array;
  readonly #reachable: Uint8Array;
  readonly #demands: Int32Array;
  #stamp = 0;

  constructor(plan: Plan, pending: Pending) {
    this.#plan = plan;
    this.#pending = pending;
    this.#usedOnes = new Int32Array(plan.words);
    this.#owedOnes = new Int32Array(plan.words);
    this.#overdueOnes = new Int32Array(plan.words);
    this.#stamps = new Int32Array(plan.slotOf.length);
    this.#supplies = new Int32Array(plan.slotOf.length);
    this.#reachable = new Uint8Array(plan.slotOf.length);
    this.#demands = new Int32Array(plan.slotOf.length);
  }

  /** Looks at what is pending, for the ratings that follow. */
  begin(event: number): void {
    const { moves } = this.#plan;
    this.#usedOnes.fill(0);
    this.#owedOnes.fill(0);
    this.#overdueOnes.fill(0);
    const { bySeat } = this.#pending;
    for (let seat = 0; seat < bySeat.length; seat += 1) {
      const at = bySeat[seat]!;
      if (at === -1) continue;
      // A blind or optional write that is unused can still serve. The others must take effect
      // anyhow.
      let ones = isBlind(moves[at]!) || moves[at]!.optional ? this.#usedOnes : this.#owedOnes;
      if (this.#pending.isOverdue(at, event)) ones = this.#overdueOnes;
      ones[seat >> 5]! |= 1 << (seat & 31);
    }
  }

  /** Less is better. */
  rate(data: Int32Array, start: number): number {
    const { words, slotCount } = this.#plan;
    const used = start + slotCount;
    let sum = this.#rateOwed(data, start);
    for (let word = 0; word < words; word += 1) {
      sum += bitCount(data[used + word]! & this.#usedOnes[word]!);
      sum += bitCount(data[used + word]! & this.#overdueOnes[word]!) * OVERDUE;
      sum += bitCount(data[used + words + word]! & this.#owedOnes[word]!);
    }
    return sum;
  }

  #rateOwed(data: Int32Array, start: number): number {
    const { moves, seats, words, slotCount, slotOf } = this.#plan;
    const owed = start + slotCount + words;
    this.#stamp += 1;
    let sum = 0;
    for (const at of this.#pending.owing) {
      const seat = seats[at]!;
      if ((data[owed + (seat >> 5)]! & (1 << (seat & 31))) === 0) continue;
      const { requires, writes } = moves[at]!;
      for (const cell of requires) {
        const slot = slotOf[cell]!;
        if (this.#stamps[cell] !== this.#stamp) this.#count(data, start, cell);
        // A move that overwrites the value uses it up; a read leaves it for others.
        const usesUp = writes.some((written) => slotOf[written] === slot);
        if (usesUp) this.#demands[cell]! += 1;
        const demand = usesUp ? this.#demands[cell]! : Math.max(1, this.#demands[cell]!);
        const supply = this.#supplies[cell]!;
        if (demand > supply) sum += MISSING;
        if (this.#reachable[cell] === 0) sum += OUT_OF_REACH;
      }
    }
    return sum;
  }

  /** Counts how often pending moves can still bring this value. */
  #count(data: Int32Array, start: number, cell: number): void {
    const { words, slotCount, slotOf } = this.#plan;
    const { writers, blindWriters } = this.#pending;
    const isThere = data[start + slotOf[cell]!] === cell;
    let supply = isThere ? 1 : 0;
    let swaps = 0;
    for (let word = 0; word < words; word += 1) {
      const unused = ~data[start + slotCount + word]!;
      const row = cell * words + word;
      supply += bitCount(unused & writers[row]!);
      swaps |= unused & writers[row]! & ~blindWriters[row]!;
    }
    this.#stamps[cell] = this.#stamp;
    this.#supplies[cell] = supply;
    this.#reachable[cell] = isThere || swaps !== 0 ? 1 : 0;
    this.#demands[cell] = 0;
  }
}
