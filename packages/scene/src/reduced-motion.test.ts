/**
 * Tests reduced-motion mode, in which a message is drawn as a highlighted link labeled with the
 * message's age.
 */
import { createFold } from "@raftarium/observer";
import { health, message, createObservationStamper } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { drawMotion } from "./draw.ts";
import { createElementPen } from "./element-pen.ts";
import { DARK, sceneOf } from "./index.ts";

const SIZE = { width: 900, height: 560 };
const OPTIONS = { expectedFlightUs: 15_000, marksMax: 100 };

const folding = createFold();
const emit = createObservationStamper();

/** Returns the labels that are drawn on links at the given time. */
function labelsAt(timeUs: number): readonly string[] {
  const labels: string[] = [];
  const pen = createElementPen((_name, _attributes, text) => {
    if (text !== undefined) labels.push(text);
  });
  drawMotion(pen, sceneOf(folding.snapshot(), timeUs, SIZE, OPTIONS), DARK, true);
  return labels;
}

test("in reduced-motion mode, each direction of a link has at most one label for a message's time in flight, which advances in steps of 50 ms and never shows zero", () => {
  const [first, second] = [message(1, 2, 1), message(1, 2, 2)];
  for (const nodeId of [1, 2]) folding.apply(emit(nodeId, health("running"), 1, 0));
  folding.apply(emit(1, { kind: "message-sent", ...first }, 1, 0));
  folding.apply(emit(2, { kind: "message-received", ...first, sentAtUs: 0 }, 1, 40_000));
  expect(labelsAt(40_000)).toEqual(["40 ms"]);
  folding.apply(emit(1, { kind: "message-sent", ...second }, 1, 41_000));
  const labels = [41_000, 60_000, 95_000, 120_000, 330_000].map(labelsAt);
  expect(labels).toEqual([[], [], ["50 ms"], ["50 ms"], ["250 ms"]]);
  folding.apply(emit(1, { kind: "message-sent", ...message(1, 2, 3) }, 1, 200_000));
  expect(labelsAt(330_000)).toEqual(["250 ms"]);
});

test("in reduced-motion mode, a held message is drawn as it is otherwise", () => {
  const fold = createFold();
  const stamp = createObservationStamper();
  for (const nodeId of [1, 2]) fold.apply(stamp(nodeId, health("running"), 1, 0));
  fold.apply(stamp(1, { kind: "message-sent", ...message(1, 2, 1) }, 1, 0));
  const scene = sceneOf(fold.snapshot(), 5000, SIZE, OPTIONS);
  const messages = scene.motion.messages.map((mark) => ({
    ...mark,
    flight: { ...mark.flight, held: true },
  }));
  const draw = (still: boolean): unknown[] => {
    const elements: unknown[] = [];
    const pen = createElementPen((...element) => void elements.push(element));
    drawMotion(pen, { ...scene, motion: { ...scene.motion, messages } }, DARK, still);
    return elements;
  };
  expect(messages).toHaveLength(1);
  expect(draw(true)).toEqual(draw(false));
});
