/**
 * The sketch is a model of replication without Raft, which a lesson shows in place of the cluster. Two
 * clients each send a write to two replicas, and the user decides the order of the deliveries.
 */

export const SKETCH_KEY = "color";
/** The values of the two writes. If the sketch numbers its writes, this is also their log order. */
export const SKETCH_VALUES = ["red", "blue"] as const;
export const SKETCH_REPLICAS = ["A", "B"] as const;

export type SketchValue = (typeof SKETCH_VALUES)[number];
export type SketchReplica = (typeof SKETCH_REPLICAS)[number];

/** Replicas apply the writes either in the order of their arrival or in the order of their numbers. */
export type Sketch = "arrival" | "numbered";

export interface SketchDelivery {
  readonly replica: SketchReplica;
  readonly value: SketchValue;
}

export function writesReceivedBy(
  replica: SketchReplica,
  deliveries: readonly SketchDelivery[],
): readonly SketchValue[] {
  return deliveries.filter((each) => each.replica === replica).map(({ value }) => value);
}

/** Returns the writes that a replica has applied, in order. A numbered write waits for earlier ones. */
export function appliedWritesOf(
  sketch: Sketch,
  received: readonly SketchValue[],
): readonly SketchValue[] {
  if (sketch === "arrival") return received;
  const gap = SKETCH_VALUES.findIndex((value) => !received.includes(value));
  return gap < 0 ? SKETCH_VALUES : SKETCH_VALUES.slice(0, gap);
}
