/** Defines the multiple-choice question that a step asks before the cluster shows the answer. */
import type { Question } from "./questions/question.ts";
import { solveQuestion } from "./questions/solve.ts";

export interface PredictionOption {
  readonly text: string;
  /** Explains the misconception behind a wrong option. It is null for the right option. */
  readonly misconception: string | null;
}

export interface Prediction {
  readonly question: string;
  readonly options: readonly PredictionOption[];
  /** If given, the user selects any number of these nodes instead of one option. */
  readonly nodes?: readonly { nodeId: number; isExpected: boolean; explanation: string }[];
}

/** The index of an option, or the ids of the selected nodes. */
export type PredictionAnswer = number | readonly number[];

/** Asks for the nodes for which the computed answer to a question about logs is one of `values`. */
export function predictNodes(
  text: string,
  question: Question,
  values: readonly string[] = ["yes"],
): Prediction {
  const nodes = solveQuestion(question).parts.map(({ nodeId, accepted, verdict, reason }) => ({
    nodeId: nodeId!,
    isExpected: values.includes(accepted[0]!),
    explanation: `${verdict} ${reason}`,
  }));
  return { question: text, options: [], nodes };
}

/**
 * Creates a prediction. Exactly one option must be right, and it must be right in every run that
 * completes the step.
 */
export function predict(question: string, ...options: readonly PredictionOption[]): Prediction {
  return { question, options };
}

export function rightOption(text: string): PredictionOption {
  return { text, misconception: null };
}

export function wrongOption(text: string, misconception: string): PredictionOption {
  return { text, misconception };
}
