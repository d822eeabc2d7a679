/** Defines the multiple-choice question that a step asks before the cluster shows the answer. */

export interface Option {
  readonly text: string;
  /** Explains the misconception behind a wrong option. It is null for the right option. */
  readonly misconception: string | null;
}

export interface Prediction {
  readonly question: string;
  readonly options: readonly Option[];
}

/**
 * Creates a prediction. Exactly one option must be right, and it must be right in every run that
 * completes the step.
 */
export function predict(question: string, ...options: readonly Option[]): Prediction {
  return { question, options };
}

export function right(text: string): Option {
  return { text, misconception: null };
}

export function wrong(text: string, misconception: string): Option {
  return { text, misconception };
}
