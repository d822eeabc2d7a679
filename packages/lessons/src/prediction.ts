/** Defines the multiple-choice question that a step asks before the cluster shows the answer. */
import type { ClusterView } from "@raftarium/observer";
import type { Condition } from "./condition.ts";
import type { Question } from "./questions/question.ts";
import { solveQuestion } from "./questions/solve.ts";

export interface PredictionOption {
  readonly text: string;
  /** Explains the misconception behind a wrong option. It is null for the right option. */
  readonly misconception: string | null;
}

interface NodeAnswer {
  readonly nodeId: number;
  readonly isExpected: boolean;
  readonly explanation: string;
}

export interface Prediction {
  readonly question: string;
  readonly options: readonly PredictionOption[];
  /** If given, the answer is judged only in a run whose result meets this condition. */
  readonly judgedIf?: Condition;
  /** If given, the user selects any number of the nodes that it lists for the step's first view. */
  readonly nodes?: (start: ClusterView) => readonly NodeAnswer[];
}

/** The index of an option, or the ids of the selected nodes. */
export type PredictionAnswer = number | readonly number[];

/** Asks for the nodes for which the answer to a question about the run's logs is one of `values`. */
export function predictNodes(
  text: string,
  questionOf: (start: ClusterView) => Omit<Question, "logs">,
  values: readonly string[] = ["yes"],
): Prediction {
  const nodes = (start: ClusterView): readonly NodeAnswer[] => {
    const logs = start.nodes.map(({ entries }) => entries.map(({ term }) => term));
    return solveQuestion({ ...questionOf(start), logs }).parts.map((part) => ({
      nodeId: part.nodeId!,
      isExpected: values.includes(part.accepted[0]!),
      explanation: `${part.verdict} ${part.reason}`,
    }));
  };
  return { question: text, options: [], nodes };
}

/**
 * Creates a prediction. Exactly one option must be right, and it must be right in every run that
 * completes the step, unless `judgedIf` excludes that run.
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
