/** Tests the predictions that the user makes before a lesson step. */
import { expect, test } from "vitest";
import { predictionChoiceOf, choosePrediction, openPredictionOf } from "./choices.ts";
import { logMatchingLesson } from "./lessons/log-matching.ts";
import { quorumLesson } from "./lessons/quorum.ts";
import { plainText } from "./template.ts";
import { Student } from "./testing/student.ts";

/** Returns a student at a lesson's second step, where the prediction's third option is right. */
function atPrediction(): Student {
  const student = new Student(quorumLesson);
  student.doItForMe();
  student.next();
  return student;
}

test("a prediction is open until the user chooses, skips it or acts on the cluster", () => {
  const student = atPrediction();
  student.wait(5);
  expect(openPredictionOf(student.progress)?.options).toHaveLength(3);
  expect(openPredictionOf(choosePrediction(student.progress, 0))).toBeNull();
  expect(openPredictionOf(choosePrediction(student.progress, null))).toBeNull();
  student.act({ kind: "crash", nodeId: 1 });
  expect(openPredictionOf(student.progress)).toBeNull();
});

test("a selection of nodes is checked against the computed answer", () => {
  const student = new Student(logMatchingLesson);
  student.doItForMe();
  student.next();
  student.doItForMe();
  const choose = (nodeIds: number[]) =>
    predictionChoiceOf(choosePrediction(student.progress, nodeIds))!;
  expect([[4, 5], [4], []].map((nodeIds) => choose(nodeIds).isRight)).toEqual([true, false, false]);
  expect(plainText(choose([4, 5, 7]).misconception)).toContain("it has term 3, not 6");
  expect(plainText(choose([2, 4]).misconception)).toMatch(/Node 2 .*Node 5 /);
});

test("a prediction is judged only after the step, and a wrong one gets its own explanation", () => {
  const student = atPrediction();
  expect(predictionChoiceOf(choosePrediction(student.progress, 1))).toMatchObject({
    isRight: null,
    misconception: [],
  });
  student.doItForMe();
  const choices = [0, 1, 2].map((option) =>
    predictionChoiceOf(choosePrediction(student.progress, option))!,
  );
  expect(choices.map(({ isRight }) => isRight)).toEqual([false, false, true]);
  expect(plainText(choices[1]!.misconception)).toContain("including those that are down");
  expect(predictionChoiceOf(choosePrediction(student.progress, null))).toBeNull();
});
