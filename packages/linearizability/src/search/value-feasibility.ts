/**
 * Whether a configuration can still satisfy every operation that must find some value, with each
 * value looked at by itself. For one cell (a key with one value) it only matters when the key has
 * the value and when it has not; everything else is taken to be possible at any time. What is left
 * to decide is when each write of the value is used, and a greedy rule is optimal: return to the
 * value as late as some operation needs it, with the write that ends first, or when a write would
 * otherwise be lost; and leave it as late as some operation needs another value. If even then an
 * operation does not find the value, the configuration leads nowhere.
 */
import type { Pending, Plan } from "./pending.ts";
import { RecordSet, bitCount } from "./records.ts";

const NEVER = 0x7fffffff;
const HORIZON_MAX = 400;

const NOTHING = -1;

const OUTSIDE = -1;
const UNANSWERED = -1;
const LACKING = 0;
const ENOUGH = 1;

const FEEDS = 0;
const LOOKS = 1;
const DRAINS = 2;

/** The events that write or require a cell, in order of time. */
interface Course {
  readonly events: readonly number[];
  readonly roles: readonly number[];
  /** The place of the first that is yet to come. */
  next: number;
}

export class ValueFeasibility {
  readonly #plan: Plan;
  readonly #pending: Pending;
  readonly #courses: readonly Course[];
  /** By slot: the moves that require or write any of its values, by call. */
  readonly #bySlot: readonly (readonly number[])[];
  /**
   * Answers for the present event, so that no question is worked out twice. The note is the answer.
   */
  readonly #known: RecordSet;
  readonly #question: Int32Array;
  #event = NOTHING;
  #horizon = 0;
  /**
   * Unused writes of the value; moves that must still replace it, both by return; and reads that
   * waited for it at the start.
   */
  readonly #feeders: number[] = [];
  readonly #drains: number[] = [];
  readonly #waiting: number[] = [];
  /** Whether the key has the value; by when it must have another one; when it last had it. */
  #isIn = false;
  #leaveAt = NEVER;
  #lastIn = NOTHING;

  constructor(plan: Plan, pending: Pending) {
    this.#plan = plan;
    this.#pending = pending;
    const { moves, events, slotOf, slotCount, words } = plan;
    this.#question = new Int32Array(3 + words * 2);
    this.#known = new RecordSet(this.#question.length);
    const courses = slotOf.map(() => ({ events: [] as number[], roles: [] as number[], next: 0 }));
    const bySlot: number[][] = Array.from({ length: slotCount }, () => []);
    for (const [event, entry] of events.entries()) {
      const at = entry >> 1;
      const { requires, writes, optional } = moves[at]!;
      const add = (cell: number, role: number): void => {
        courses[cell]!.events.push(event);
        courses[cell]!.roles.push(role);
      };
      for (const cell of writes) add(cell, FEEDS);
      if (optional) continue;
      for (const cell of requires) {
        add(cell, writes.some((written) => slotOf[written] === slotOf[cell]) ? DRAINS : LOOKS);
      }
      if ((entry & 1) === 1) continue;
      const slots = new Set([...requires, ...writes].map((cell) => slotOf[cell]!));
      for (const slot of slots) bySlot[slot]!.push(at);
    }
    this.#courses = courses;
    this.#bySlot = bySlot;
  }

  /** Sets the event after which `isFeasible` looks, and at how many of a cell's events. */
  moveTo(event: number, horizon: number): void {
    this.#horizon = Math.min(horizon, HORIZON_MAX);
    this.#event = event;
    this.#known.clear();
  }

  /**
   * Whether all who require one of these cells can still find it, from the record at `start` on.
   */
  isFeasible(cells: readonly number[], data: Int32Array, start: number): boolean {
    const { looksLeft } = this.#pending;
    for (const cell of cells) {
      if (looksLeft[cell]! > 0 && !this.#isEnough(data, start, cell)) return false;
    }
    return true;
  }

  #isEnough(data: Int32Array, start: number, cell: number): boolean {
    const { words, slotCount, slotOf } = this.#plan;
    const { writers, needs } = this.#pending;
    const slot = slotOf[cell]!;
    const isThere = data[start + slot] === cell;
    const used = start + slotCount;
    const question = this.#question;
    let supply = 0;
    for (let word = 0; word < words; word += 1) {
      const row = cell * words + word;
      question[word] = writers[row]! & ~data[used + word]!;
      question[words + word] = needs[row]! & data[used + words + word]!;
      supply += bitCount(question[word]!);
    }
    // A write for each operation that would be looked at: hardly worth the look.
    if (supply * 2 >= this.#horizon) return true;
    const leave = isThere ? this.#nextOther(cell, this.#event) : OUTSIDE;
    question[words * 2] = cell;
    question[words * 2 + 1] = leave;
    question[words * 2 + 2] = UNANSWERED;
    const { records } = this.#known;
    const note = (this.#known.placeOf(question) + 1) * records.words - 1;
    if (records.data[note] === UNANSWERED) {
      records.data[note] = this.#play(data, start, cell, isThere, leave) ? ENOUGH : LACKING;
    }
    return records.data[note] === ENOUGH;
  }

  #isOther(at: number, slot: number, cell: number): boolean {
    const { slotOf, moves } = this.#plan;
    const { requires, writes } = moves[at]!;
    let touches = false;
    for (const list of [requires, writes]) {
      for (const one of list) {
        if (one === cell) return false;
        touches ||= slotOf[one] === slot;
      }
    }
    return touches;
  }

  /** The first return of a move, called after `event`, that needs another value. */
  #nextOther(cell: number, event: number): number {
    const slot = this.#plan.slotOf[cell]!;
    const list = this.#bySlot[slot]!;
    let [low, high] = [0, list.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#plan.callEvents[list[middle]!]! <= event) low = middle + 1;
      else high = middle;
    }
    let first = NEVER;
    for (; low < list.length && this.#plan.callEvents[list[low]!]! < first; low += 1) {
      const at = list[low]!;
      if (this.#plan.returnEvents[at]! < first && this.#isOther(at, slot, cell)) {
        first = this.#plan.returnEvents[at]!;
      }
    }
    return first;
  }

  /** Goes through the cell's next events by the greedy rule. False: a move can't find the value. */
  #play(data: Int32Array, start: number, cell: number, isThere: boolean, leave: number): boolean {
    this.#gather(data, start, cell);
    this.#isIn = isThere;
    this.#leaveAt = leave;
    this.#lastIn = isThere ? this.#event : NOTHING;
    const course = this.#courses[cell]!;
    const { events } = course;
    while (course.next > 0 && events[course.next - 1]! > this.#event) course.next -= 1;
    while (course.next < events.length && events[course.next]! <= this.#event) course.next += 1;
    const end = Math.min(events.length, course.next + this.#horizon);
    for (let place = course.next; place < end; place += 1) {
      if (this.#isIn && this.#leaveAt < events[place]!) this.#leave(this.#leaveAt);
      if (!this.#goThrough(events[place]!, course.roles[place]!, cell)) return false;
    }
    return true;
  }

  /** Collects what is pending in this record: writes of the value, and moves that require it. */
  #gather(data: Int32Array, start: number, cell: number): void {
    const { words, slotCount, moves, slotOf } = this.#plan;
    const { writers, needs, bySeat } = this.#pending;
    const used = start + slotCount;
    const slot = slotOf[cell]!;
    for (const list of [this.#feeders, this.#drains, this.#waiting]) list.length = 0;
    for (let word = 0; word < words; word += 1) {
      const row = cell * words + word;
      for (let left = writers[row]! & ~data[used + word]!; left !== 0; left &= left - 1) {
        this.#insert(this.#feeders, bySeat[word * 32 + 31 - Math.clz32(left & -left)]!);
      }
      for (let left = needs[row]! & data[used + words + word]!; left !== 0; left &= left - 1) {
        const at = bySeat[word * 32 + 31 - Math.clz32(left & -left)]!;
        const drains = moves[at]!.writes.some((written) => slotOf[written] === slot);
        if (drains) this.#insert(this.#drains, at);
        else this.#waiting.push(at);
      }
    }
  }

  /** Handles one event. False: a move can't find the value. */
  #goThrough(event: number, role: number, cell: number): boolean {
    const entry = this.#plan.events[event]!;
    const at = entry >> 1;
    if ((entry & 1) === 0) {
      if (role === FEEDS) this.#insert(this.#feeders, at);
      if (role === DRAINS) this.#insert(this.#drains, at);
      return true;
    }
    switch (role) {
      case FEEDS:
        if (!takeOut(this.#feeders, at)) return true;
        // The write must happen by now: use it, so that the value stays for longer.
        if (this.#isIn) this.#leave(event);
        this.#enter(event, cell);
        return true;
      case LOOKS:
        if (this.#isIn || this.#hasLooked(at)) return true;
        if (this.#feeders.shift() === undefined) return false;
        this.#enter(event, cell);
        return true;
      default:
        if (!takeOut(this.#drains, at)) return true;
        if (!this.#isIn && this.#feeders.shift() === undefined) return false;
        this.#isIn = false;
        this.#lastIn = event;
        return true;
    }
  }

  #enter(event: number, cell: number): void {
    this.#isIn = true;
    this.#lastIn = event;
    this.#leaveAt = this.#nextOther(cell, event);
  }

  /** The value is replaced: by a move that requires it and writes another, if there is one. */
  #leave(event: number): void {
    this.#isIn = false;
    this.#lastIn = event;
    this.#drains.shift();
  }

  #hasLooked(at: number): boolean {
    const call = this.#plan.callEvents[at]!;
    if (call > this.#event) return this.#lastIn > call;
    return this.#lastIn > this.#event || !this.#waiting.includes(at);
  }

  #insert(list: number[], at: number): void {
    const end = this.#plan.returnEvents[at]!;
    let place = list.length;
    while (place > 0 && this.#plan.returnEvents[list[place - 1]!]! > end) place -= 1;
    list.splice(place, 0, at);
  }
}

/** False: it was not there. */
function takeOut(list: number[], at: number): boolean {
  const place = list.indexOf(at);
  if (place !== -1) list.splice(place, 1);
  return place !== -1;
}
