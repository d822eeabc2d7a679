/**
 * Defines a lesson as data: its text, the user's actions, and the condition that completes each
 * step. The package README explains how to write a lesson.
 */
import type { Condition } from "./condition.ts";
import type { LessonAction } from "./actions.ts";

/**
 * One of several possible result texts of a step. The first outcome whose `when` condition holds is
 * shown.
 */
export interface Outcome {
  readonly when: Condition;
  readonly text: string;
}

export function when(condition: Condition, text: string): Outcome {
  return { when: condition, text };
}

export interface Step {
  /** A short heading for the step. */
  readonly title: string;
  /** The explanation and instructions. Texts may contain `code` spans and {name} placeholders. */
  readonly text: string;
  readonly until: Condition;
  /**
   * A condition that may hold briefly before the step's `until` condition does. The names that it
   * binds can still be used in the result text, `seen`.
   */
  readonly meanwhile?: Condition;
  /**
   * The result text, shown when the step is complete. Placeholders are filled in with values from
   * this run.
   */
  readonly seen: string | readonly Outcome[];
  /** The actions of 'Do it for me'. If omitted, time just advances until the step is complete. */
  readonly doIt?: readonly LessonAction[];
}

/** The final step of a lesson: a question that the user answers by experimenting on the cluster. */
export interface Question extends Step {
  /**
   * The step after which the question branches off: 1 for the first step, or 0 for the start of the
   * lesson. If omitted, the question continues from the current state.
   */
  readonly from?: number;
}

export interface Lesson {
  /** The lesson's id in URLs, as in `?lesson=a-write`. */
  readonly name: string;
  readonly title: string;
  /** A short summary for the list of lessons. */
  readonly idea: string;
  readonly minutes: number;
  readonly nodes: number;
  /**
   * The seed of the simulated cluster in the web UI. The lesson must also work with any other seed.
   */
  readonly seed: number;
  /** If true, the lesson starts with time frozen, and the user advances it step by step. */
  readonly frozen?: true;
  /** Actions that run before the lesson starts, once the cluster has a leader. */
  readonly setUp?: readonly LessonAction[];
  readonly steps: readonly Step[];
  readonly question: Question;
  /** The reason why the lesson cannot run on real processes. Omitted if it can. */
  readonly onlySimulated?: string;
}
