/** Tests that the lesson on sites judges a prediction only if its put took the usual time. */
import { expect, test } from "vitest";
import { choosePrediction, predictionChoiceOf } from "../choices.ts";
import { currentStepOf } from "../progress.ts";
import { Student } from "../testing/index.ts";
import { sitesLesson } from "./sites.ts";

test("a put that takes the expected round trips settles the prediction, and needs no excuse", () => {
  const student = new Student(sitesLesson);
  while (currentStepOf(student.progress).title !== sitesLesson.question.title) {
    student.doItForMe();
    student.next();
  }
  student.doItForMe();
  expect(predictionChoiceOf(choosePrediction(student.progress, 2))?.isRight).toBe(true);
  expect(student.result).toMatch(/Yours took \d+ ms\.$/);
});
