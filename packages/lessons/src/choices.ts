/** Tracks the user's predictions, and fills in their texts. */
import { capitalized, formatNodes } from "@raftarium/narration";
import type { ClusterView } from "@raftarium/observer";
import type { Prediction, PredictionAnswer, PredictionOption } from "./prediction.ts";
import { isStepComplete, currentStepOf, stepStartOf, type LessonProgress } from "./progress.ts";
import { fillTemplate, type LessonSpan } from "./template.ts";

type Text = readonly LessonSpan[];

/** Records the option that the user predicts for the current step. Null skips the prediction. */
export function choosePrediction(
  progress: LessonProgress,
  option: PredictionAnswer | null,
): LessonProgress {
  return { ...progress, choices: { ...progress.choices, [progress.at]: option } };
}

/** Returns the prediction to ask for now, or null. Acting on the cluster skips a prediction too. */
export function openPredictionOf(progress: LessonProgress): {
  readonly question: Text;
  readonly options: readonly Text[];
  readonly nodeIds: readonly number[];
} | null {
  const { at, attempt, choices, names, start } = progress;
  const { prediction, tasks } = currentStepOf(progress);
  const hasActed =
    attempt.obstacle !== null ||
    tasks.some(({ isOptional }, index) => isOptional !== true && attempt.tasks[index] != null);
  if (prediction === undefined || at in choices || hasActed || isStepComplete(progress))
    return null;
  return {
    question: fillTemplate(prediction.question, names, start),
    options: prediction.options.map(({ text }) => fillTemplate(text, names, start)),
    nodeIds: (prediction.nodes?.(start) ?? []).map(({ nodeId }) => nodeId),
  };
}

export interface PredictionChoice {
  readonly text: Text;
  /** Whether the prediction was right, or null until the completed step has shown the answer. */
  readonly isRight: boolean | null;
  /** The explanation of the user's mistake. Empty unless the prediction turned out to be wrong. */
  readonly misconception: Text;
}

/** Turns a selection of nodes into an option, which explains its last wrong node and its last missed one. */
function optionOf(
  { options, nodes }: Prediction,
  answer: PredictionAnswer,
  start: ClusterView,
): PredictionOption | undefined {
  if (typeof answer === "number") return options[answer];
  const mistakes = (nodes?.(start) ?? []).filter(
    ({ nodeId, isExpected }) => isExpected !== answer.includes(nodeId),
  );
  const explanations = [false, true].flatMap(
    (isMissed) => mistakes.findLast(({ isExpected }) => isExpected === isMissed)?.explanation ?? [],
  );
  const text = answer.length === 0 ? "None." : `${capitalized(formatNodes(answer))}.`;
  return { text, misconception: explanations.join(" ") || null };
}

/** Returns the user's prediction for the current step, or null if there is none. */
export function predictionChoiceOf(progress: LessonProgress): PredictionChoice | null {
  const { at, choices, results } = progress;
  const { prediction } = currentStepOf(progress);
  const start = stepStartOf(progress);
  const option = prediction && optionOf(prediction, choices[at] ?? -1, start);
  if (option === undefined) return null;
  // A skipped step has not shown the answer.
  const result = results[at]?.skipped === undefined ? results[at] : undefined;
  const { names, view } = result ?? { names: progress.names, view: progress.start };
  const text = fillTemplate(option.text, names, view);
  if (result === undefined || prediction?.judgedIf?.({ names, view, start }) === null)
    return { text, isRight: null, misconception: [] };
  const misconception = fillTemplate(option.misconception ?? "", names, view);
  return { text, isRight: option.misconception === null, misconception };
}
