/**
 * The layout of a cluster state as an array of integers: node states, history, event counters and
 * in-flight messages.
 */
import { COUNTER_MAX, COUNTED_EVENTS, type CountedEvent } from "./bounds.ts";

/**
 * The offsets of the parts of a state. The node states start at offset 0, and the messages come
 * last.
 */
export interface StateLayout {
  readonly history: number;
  readonly counters: number;
  readonly messageCount: number;
  readonly messages: number;
}

export function stateLayoutOf(nodeCount: number): StateLayout {
  const history = nodeCount;
  return { history, counters: history + 1, messageCount: history + 3, messages: history + 4 };
}

/** The width of each event counter. */
const COUNTER_BITS = Math.log2(COUNTER_MAX + 1);
const COUNTERS_IN_NUMBER = Math.floor(32 / COUNTER_BITS);
const COUNTER_POSITIONS = Object.fromEntries(
  COUNTED_EVENTS.map((name, at) => {
    const offset = Math.floor(at / COUNTERS_IN_NUMBER);
    return [name, { offset, shift: (at % COUNTERS_IN_NUMBER) * COUNTER_BITS }];
  }),
) as Readonly<Record<CountedEvent, { readonly offset: number; readonly shift: number }>>;

/** Returns how often an event has occurred in the execution that led to `state`. */
export function counterOf(
  { counters }: StateLayout,
  state: Int32Array,
  name: CountedEvent,
): number {
  const { offset, shift } = COUNTER_POSITIONS[name];
  return (state[counters + offset]! >> shift) & COUNTER_MAX;
}

/** Increments the counter of an event in `state`. */
export function incrementCounter(
  { counters }: StateLayout,
  state: Int32Array,
  name: CountedEvent,
): void {
  const { offset, shift } = COUNTER_POSITIONS[name];
  state[counters + offset]! += 1 << shift;
}
