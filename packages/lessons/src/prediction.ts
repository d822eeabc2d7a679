/** Defines the multiple-choice question that a step asks before the cluster shows the answer. */

export interface PredictionOption {
  readonly text: string;
  /** Explains the misconception behind a wrong option. It is null for the right option. */
  readonly misconception: string | null;
}

export interface Prediction {
  readonly question: string;
  readonly options: readonly PredictionOption[];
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
