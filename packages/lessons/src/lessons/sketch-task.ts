/** The task and the condition of the steps that show the sketch. */
import { holds, type Condition } from "../condition.ts";
import { SKETCH_REPLICAS, SKETCH_VALUES, writesReceivedBy } from "../sketch.ts";
import type { SketchDelivery, SketchValue } from "../sketch.ts";
import type { Task } from "../task.ts";

function firstValuesOf(
  deliveries: readonly SketchDelivery[],
): readonly (SketchValue | undefined)[] {
  return SKETCH_REPLICAS.map((replica) => writesReceivedBy(replica, deliveries)[0]);
}

function isComplete(deliveries: readonly SketchDelivery[]): boolean {
  return deliveries.length === SKETCH_REPLICAS.length * SKETCH_VALUES.length;
}

/** Holds if both replicas have received both writes, in the same order. */
export const deliveredInSameOrder: Condition = holds(({ deliveries = [] }) => {
  const [a, b] = firstValuesOf(deliveries);
  return isComplete(deliveries) && a === b;
});

/** Delivers the remaining writes, in opposite orders if that is still possible. */
export const deliverInOppositeOrders: Task = {
  text: "Deliver both writes to both replicas, in a different order at each.",
  isDone: holds(({ deliveries = [] }) => isComplete(deliveries)),
  moves({ deliveries = [] }) {
    const [a, b] = firstValuesOf(deliveries);
    const isRedFirstAtA = a === undefined ? b !== "red" : a === "red";
    return SKETCH_REPLICAS.flatMap((replica) =>
      ((replica === "A") === isRedFirstAtA ? SKETCH_VALUES : SKETCH_VALUES.toReversed())
        .filter((value) => !writesReceivedBy(replica, deliveries).includes(value))
        .map((value) => ({ kind: "deliver", delivery: { replica, value } }) as const),
    );
  },
  control: () => ({ kind: "lesson", name: "Replicas" }),
};
