/** Reads a lesson to screen readers, because the focus stays on the control that the user pressed. */
import {
  checklistOf,
  currentStepOf,
  obstacleOf,
  openPredictionOf,
  predictionChoiceOf,
  stepsOf,
  stepTextOf,
  type LessonProgress,
} from "@raftarium/lessons";
import { sentences, spansToText } from "@raftarium/narration";
import { useEffect, useEffectEvent } from "react";
import { announce, holdAnnouncements } from "../state/announcements.ts";
import type { LessonState } from "./controller.ts";
import { predictionLabel } from "./prediction.tsx";

function describeStep(progress: LessonProgress): string {
  const { at, lesson } = progress;
  const { title } = currentStepOf(progress);
  const heading = `Step ${at + 1} of ${stepsOf(lesson).length}: ${title}`;
  return `${heading}${/[.?!]$/u.test(title) ? "" : "."} ${spansToText(stepTextOf(progress))}`;
}

/** Returns the step's result, or else what the user should do now. */
function describeTask(progress: LessonProgress): string {
  const result = progress.results[progress.at];
  if (result !== undefined) {
    const choice = predictionChoiceOf(progress);
    const feedback = choice && [
      `${predictionLabel(choice)} ${spansToText(choice.text)}`,
      choice.isRight === false && "Not quite",
      spansToText(choice.misconception),
    ];
    const verdict = result.skipped === undefined ? "Done" : "Skipped";
    return sentences(verdict, spansToText(result.pieces), ...(feedback ?? [])).join(" ");
  }
  const prediction = openPredictionOf(progress);
  if (prediction !== null) return `Predict: ${spansToText(prediction.question)}`;
  const task = obstacleOf(progress) ?? checklistOf(progress).find(({ isDone }) => !isDone);
  return spansToText(task?.text ?? []);
}

export function useLessonAnnouncements({ progress, isBusy, problem }: LessonState): void {
  // While the lesson acts for the user, its tasks are no instructions, and its events are too many.
  useEffect(() => (isBusy ? holdAnnouncements() : undefined), [isBusy]);
  const at = progress?.at;
  const announceStep = useEffectEvent(
    () => progress && announce(describeStep(progress), "lesson step"),
  );
  useEffect(() => {
    if (at !== undefined) announceStep();
  }, [at]);
  const task = progress === null ? "" : `${describeTask(progress)} ${problem}`.trim();
  // Two steps may have the same task.
  useEffect(() => announce(at === undefined ? problem : task, "lesson task"), [at, task, problem]);
}
