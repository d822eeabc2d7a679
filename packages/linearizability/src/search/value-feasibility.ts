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
import { insertAt, removeFrom } from "./lists.ts";
import type { PendingMoves, SearchPlan } from "./pending.ts";
import { RecordSet, bitCount } from "./records.ts";

const NEVER = 0x7fffffff;
const HORIZON_MAX = 400;

const NOTHING = -1;

const OUTSIDE = -1;
const NOT_COMPUTED = -1;
const INFEASIBLE = 0;
const FEASIBLE = 1;

const PRODUCES = 0;
const READS = 1;
const CONSUMES = 2;

/**
 * The call and return events of the operations that write or require one key-value pair, in time
 * order.
 */
interface CellTimeline {
  readonly events: readonly number[];
  readonly roles: readonly number[];
  /** Index of the first event that has not happened yet. */
  next: number;
}

export class ValueFeasibility {
  readonly #plan: SearchPlan;
  readonly #pending: PendingMoves;
  readonly #timelines: readonly CellTimeline[];
  /** For each key, the operations that require or write any of its values, sorted by call time. */
  readonly #bySlot: readonly (readonly number[])[];
  /**
   * Memoized feasibility results for the current event. Each record stores its result in its last
   * word.
   */
  readonly #memo: RecordSet;
  readonly #memoKey: Int32Array;
  #event = NOTHING;
  #horizon = 0;
  /**
   * Scratch lists for the value being checked. `#producers` holds its unused writes, and
   * `#consumers` the operations that must still overwrite it, both sorted by return time.
   * `#waiting` holds the reads that were waiting for the value when the lookahead began.
   */
  readonly #producers: number[] = [];
  readonly #consumers: number[] = [];
  readonly #waiting: number[] = [];
  /**
   * Simulation state: whether the key holds the value being checked, the event by which the key
   * must hold a different value, and the last event at which the key held the checked value.
   */
  #holdsValue = false;
  #leaveAt = NEVER;
  #lastHeldAt = NOTHING;

  constructor(plan: SearchPlan, pending: PendingMoves) {
    this.#plan = plan;
    this.#pending = pending;
    const { moves, events, slotOf, slotCount, words } = plan;
    this.#memoKey = new Int32Array(3 + words * 2);
    this.#memo = new RecordSet(this.#memoKey.length);
    const timelines = slotOf.map(() => ({
      events: [] as number[],
      roles: [] as number[],
      next: 0,
    }));
    const bySlot: number[][] = Array.from({ length: slotCount }, () => []);
    const add = (cell: number, event: number, role: number): void => {
      timelines[cell]!.events.push(event);
      timelines[cell]!.roles.push(role);
    };
    const addToSlot = (cell: number, at: number): void => {
      const list = bySlot[slotOf[cell]!]!;
      if (list.at(-1) !== at) list.push(at);
    };
    for (let event = 0; event < events.length; event += 1) {
      const at = events[event]! >> 1;
      const { requires, writes, optional } = moves[at]!;
      for (const cell of writes) add(cell, event, PRODUCES);
      if (optional) continue;
      for (const cell of requires) {
        const consumes = writes.some((written) => slotOf[written] === slotOf[cell]);
        add(cell, event, consumes ? CONSUMES : READS);
      }
      if ((events[event]! & 1) === 1) continue;
      for (const cell of requires) addToSlot(cell, at);
      for (const cell of writes) addToSlot(cell, at);
    }
    this.#timelines = timelines;
    this.#bySlot = bySlot;
  }

  /**
   * Sets the event after which the lookahead starts, and how many events it examines for each
   * key-value pair.
   */
  moveTo(event: number, horizon: number): void {
    this.#horizon = Math.min(horizon, HORIZON_MAX);
    this.#event = event;
    this.#memo.clear();
  }

  /**
   * Returns true if every operation that requires one of these cells (key-value pairs) can still
   * observe it, starting from the configuration at offset `start`.
   */
  isFeasible(cells: readonly number[], data: Int32Array, start: number): boolean {
    const { observersLeft } = this.#pending;
    for (const cell of cells) {
      if (observersLeft[cell]! > 0 && !this.#isCellFeasible(data, start, cell)) return false;
    }
    return true;
  }

  #isCellFeasible(data: Int32Array, start: number, cell: number): boolean {
    const { words, slotCount, slotOf } = this.#plan;
    const { writers, needs } = this.#pending;
    const slot = slotOf[cell]!;
    const isThere = data[start + slot] === cell;
    const used = start + slotCount;
    const memoKey = this.#memoKey;
    let supply = 0;
    for (let word = 0; word < words; word += 1) {
      const row = cell * words + word;
      memoKey[word] = writers[row]! & ~data[used + word]!;
      memoKey[words + word] = needs[row]! & data[used + words + word]!;
      supply += bitCount(memoKey[word]!);
    }
    // Skip the simulation if the lookahead range has at least as many available writes as
    // operations.
    if (supply * 2 >= this.#horizon) return true;
    const leave = isThere ? this.#nextOther(cell, this.#event) : OUTSIDE;
    memoKey[words * 2] = cell;
    memoKey[words * 2 + 1] = leave;
    memoKey[words * 2 + 2] = NOT_COMPUTED;
    const { records } = this.#memo;
    const resultOffset = (this.#memo.intern(memoKey) + 1) * records.words - 1;
    if (records.data[resultOffset] === NOT_COMPUTED) {
      records.data[resultOffset] = this.#simulate(data, start, cell, isThere, leave)
        ? FEASIBLE
        : INFEASIBLE;
    }
    return records.data[resultOffset] === FEASIBLE;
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

  /**
   * Returns the earliest return of an operation that is called after `event` and needs the key to
   * hold a value other than `cell`'s.
   */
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

  /**
   * Greedily simulates the next events that involve one key-value pair. Returns false if an
   * operation that requires the value cannot observe it.
   */
  #simulate(
    data: Int32Array,
    start: number,
    cell: number,
    isThere: boolean,
    leave: number,
  ): boolean {
    this.#collectPending(data, start, cell);
    this.#holdsValue = isThere;
    this.#leaveAt = leave;
    this.#lastHeldAt = isThere ? this.#event : NOTHING;
    const timeline = this.#timelines[cell]!;
    const { events } = timeline;
    while (timeline.next > 0 && events[timeline.next - 1]! > this.#event) timeline.next -= 1;
    while (timeline.next < events.length && events[timeline.next]! <= this.#event)
      timeline.next += 1;
    const end = Math.min(events.length, timeline.next + this.#horizon);
    for (let position = timeline.next; position < end; position += 1) {
      if (this.#holdsValue && this.#leaveAt < events[position]!) this.#leave(this.#leaveAt);
      if (!this.#simulateEvent(events[position]!, timeline.roles[position]!, cell)) return false;
    }
    return true;
  }

  /**
   * Collects the pending operations that write or require one key-value pair, in the configuration
   * at offset `start`.
   */
  #collectPending(data: Int32Array, start: number, cell: number): void {
    const { words, slotCount, moves, slotOf } = this.#plan;
    const { writers, needs, moveByBit } = this.#pending;
    const used = start + slotCount;
    const slot = slotOf[cell]!;
    for (const list of [this.#producers, this.#consumers, this.#waiting]) list.length = 0;
    for (let word = 0; word < words; word += 1) {
      const row = cell * words + word;
      for (let left = writers[row]! & ~data[used + word]!; left !== 0; left &= left - 1) {
        this.#insert(this.#producers, moveByBit[word * 32 + 31 - Math.clz32(left & -left)]!);
      }
      for (let left = needs[row]! & data[used + words + word]!; left !== 0; left &= left - 1) {
        const at = moveByBit[word * 32 + 31 - Math.clz32(left & -left)]!;
        const consumes = moves[at]!.writes.some((written) => slotOf[written] === slot);
        if (consumes) this.#insert(this.#consumers, at);
        else this.#waiting.push(at);
      }
    }
  }

  /**
   * Simulates one call or return event. Returns false if an operation that requires the value
   * cannot observe it.
   */
  #simulateEvent(event: number, role: number, cell: number): boolean {
    const entry = this.#plan.events[event]!;
    const at = entry >> 1;
    if ((entry & 1) === 0) {
      if (role === PRODUCES) this.#insert(this.#producers, at);
      if (role === CONSUMES) this.#insert(this.#consumers, at);
      return true;
    }
    switch (role) {
      case PRODUCES:
        if (!removeFrom(this.#producers, at)) return true;
        // The write returns here, so it must take effect now. Use it to make the key hold the value
        // for longer.
        if (this.#holdsValue) this.#leave(event);
        this.#enter(event, cell);
        return true;
      case READS:
        if (this.#holdsValue || this.#hasObserved(at)) return true;
        if (this.#producers.shift() === undefined) return false;
        this.#enter(event, cell);
        return true;
      default:
        if (!removeFrom(this.#consumers, at)) return true;
        if (!this.#holdsValue && this.#producers.shift() === undefined) return false;
        this.#holdsValue = false;
        this.#lastHeldAt = event;
        return true;
    }
  }

  #enter(event: number, cell: number): void {
    this.#holdsValue = true;
    this.#lastHeldAt = event;
    this.#leaveAt = this.#nextOther(cell, event);
  }

  /**
   * Simulates overwriting the value being checked. If a pending operation both requires and
   * overwrites the value, that operation is used.
   */
  #leave(event: number): void {
    this.#holdsValue = false;
    this.#lastHeldAt = event;
    this.#consumers.shift();
  }

  #hasObserved(at: number): boolean {
    const call = this.#plan.callEvents[at]!;
    if (call > this.#event) return this.#lastHeldAt > call;
    return this.#lastHeldAt > this.#event || !this.#waiting.includes(at);
  }

  #insert(list: number[], at: number): void {
    const end = this.#plan.returnEvents[at]!;
    let position = list.length;
    while (position > 0 && this.#plan.returnEvents[list[position - 1]!]! > end) position -= 1;
    insertAt(list, position, at);
  }
}
