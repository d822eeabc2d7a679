/**
 * Runs a lesson from its first step through its question with 'Do it for me', on a simulated
 * cluster with any seed. A step that does not complete is reported as a bug in the lesson.
 */
import { predictionChoiceOf, choosePrediction, openPredictionOf } from "../choices.ts";
import type { Lesson } from "../lesson.ts";
import { LESSONS } from "../lessons/index.ts";
import { stepsOf } from "../progress.ts";
import { plainText } from "../template.ts";
import { stepViewOf } from "../view/step-view.ts";
import { Student } from "./student.ts";

/** The instructions and the result text of one completed step or question. */
export interface PlayedStep {
  readonly title: string;
  readonly text: string;
  /** The lines of the prediction: its question, and each option with the response to it. */
  readonly prediction: readonly string[];
  readonly result: string;
}

/** Runs a lesson. If a step fails, throws an error that names the seed, the step and the reason. */
export function playLesson(lesson: Lesson, seed: number): readonly PlayedStep[] {
  let stepTitle = "the set-up";
  try {
    const student = new Student(lesson, seed);
    return stepsOf(lesson).map(({ title, prediction, sketch }, at) => {
      stepTitle = title;
      if (at > 0) student.next();
      if (student.isDone)
        throw new Error("expected the step to need an action, but the step is already complete");
      const { text } = student;
      const asked = openPredictionOf(student.progress);
      if (prediction !== undefined && asked === null)
        throw new Error("expected the step to ask for its prediction, but it skips it");
      // Marks throw if they use a name that is not bound yet.
      stepViewOf(student.progress).marksOf(student.view);
      student.doItForMe();
      if (
        stepViewOf(student.progress).marksOf(student.view).length === 0 &&
        LESSONS.includes(lesson) &&
        !sketch
      )
        throw new Error("expected the completed step to mark its evidence, but it has no marks");
      if (student.restarts > 0) throw new Error("expected the step to complete without a restart");
      const [violation] = student.view.violations;
      if (violation !== undefined)
        throw new Error(`an invariant was violated: ${violation.explanation}`);
      const options = (asked?.options ?? []).map((option, index) => {
        const { isRight, misconception } = predictionChoiceOf(
          choosePrediction(student.progress, index),
        )!;
        return `(${isRight === true ? "x" : " "}) ${plainText(option)} ${plainText(misconception)}`;
      });
      const lines = asked === null ? [] : [plainText(asked.question), ...options];
      return { title, text, prediction: lines, result: student.result };
    });
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new Error(`lesson '${lesson.name}', seed ${seed}, '${stepTitle}': ${reason}`, {
      cause: error,
    });
  }
}
