/**
 * The layout of a cluster state as an array of integers: node states, history, event counters and
 * in-flight messages.
 */
import { RATION_MAX, RATIONED } from "./bounds.ts";
import type { Rationed } from "./bounds.ts";

/**
 * The offsets of the parts of a state. The node states start at offset 0, and the messages come
 * last.
 */
export interface Layout {
  readonly past: number;
  readonly counters: number;
  readonly messageCount: number;
  readonly messages: number;
}

export function layoutOf(nodeCount: number): Layout {
  const past = nodeCount;
  return { past, counters: past + 1, messageCount: past + 3, messages: past + 4 };
}

/** The width of each event counter. */
const COUNTER_BITS = Math.log2(RATION_MAX + 1);
const COUNTERS_IN_NUMBER = Math.floor(32 / COUNTER_BITS);
const COUNTER_PLACES = Object.fromEntries(
  RATIONED.map((name, at) => {
    const offset = Math.floor(at / COUNTERS_IN_NUMBER);
    return [name, { offset, shift: (at % COUNTERS_IN_NUMBER) * COUNTER_BITS }];
  }),
) as Readonly<Record<Rationed, { readonly offset: number; readonly shift: number }>>;

/** Returns how often an event has occurred in the execution that led to `state`. */
export function counterOf({ counters }: Layout, state: Int32Array, name: Rationed): number {
  const { offset, shift } = COUNTER_PLACES[name];
  return (state[counters + offset]! >> shift) & RATION_MAX;
}

/** Increments the counter of an event in `state`. */
export function countOne({ counters }: Layout, state: Int32Array, name: Rationed): void {
  const { offset, shift } = COUNTER_PLACES[name];
  state[counters + offset]! += 1 << shift;
}
