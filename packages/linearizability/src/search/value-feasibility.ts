/**
 * Lookahead that prunes configurations in which some operation can no longer observe the value that
 * it requires.
 *
 * Each cell (a key with one value) is checked in isolation. The check tracks only whether the key
 * holds the value, and assumes that everything else is possible at any time. The remaining choice
 * is when to use each write of the value, and for that a greedy rule is optimal: restore the value
 * as late as an operation allows, using the write that returns first, or when a write would
 * otherwise be lost; and replace the value as late as an operation that needs another one allows.
 * If an operation misses the value even then, the configuration is a dead end.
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

/** The events of the moves that write or require a cell, in time order. */
interface Course {
  readonly events: readonly number[];
  readonly roles: readonly number[];
  /** Index of the first event that has not happened yet. */
  next: number;
}

export class ValueFeasibility {
  readonly #plan: Plan;
  readonly #pending: Pending;
  readonly #courses: readonly Course[];
  /** For each slot, the moves that require or write any of its values, sorted by call time. */
  readonly #bySlot: readonly (readonly number[])[];
  /** Memoized results for the current event. The payload of each record is the result. */
  readonly #known: RecordSet;
  readonly #question: Int32Array;
  #event = NOTHING;
  #horizon = 0;
  /**
   * Scratch lists for one cell: its unused writes and the moves that must still overwrite it, both
   * sorted by return time, and the reads that were waiting for it when the lookahead began.
   */
  readonly #feeders: number[] = [];
  readonly #drains: number[] = [];
  readonly #waiting: number[] = [];
  /**
   * Whether the key holds the value, the event by which it must hold another, and the last event at
   * which it held the value.
   */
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

  /** Sets the event after which the lookahead starts, and how many events per cell it examines. */
  moveTo(event: number, horizon: number): void {
    this.#horizon = Math.min(horizon, HORIZON_MAX);
    this.#event = event;
    this.#known.clear();
  }

  /**
   * Returns true if every move that requires one of these cells can still observe it, starting from
   * the record at `start`.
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
    // Skip the simulation if there is a write for every operation within the horizon.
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

  /** Returns the earliest return of a move that is called after `event` and needs another value. */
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

  /** Simulates the cell's next events with the greedy rule. Returns false if a move misses it. */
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

  /**
   * Collects the pending writes of a cell, and the pending moves that require it, from a record.
   */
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

  /** Simulates one event. Returns false if a move cannot observe the value. */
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
        // The write must take effect by now, so use it to keep the value for longer.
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

  /** Replaces the value, using a pending move that requires and overwrites it if there is one. */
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

/** Removes a move from a list. Returns false if the list did not contain it. */
function takeOut(list: number[], at: number): boolean {
  const place = list.indexOf(at);
  if (place !== -1) list.splice(place, 1);
  return place !== -1;
}
