/**
 * Defines a lesson as data: its text, the user's tasks, and the condition that completes each step.
 * The package README explains how to write a lesson.
 */
import type { ClusterAction } from "@raftarium/faults";
import type { StartingLogs } from "@raftarium/sim-cluster";
import { always, any, not, type Condition } from "./condition.ts";
import { cutOff, leader, noNewTerm } from "./conditions/nodes.ts";
import { requestCanceled } from "./conditions/requests.ts";
import type { Prediction } from "./prediction.ts";
import type { Sketch } from "./sketch.ts";
import type { Task } from "./task.ts";
import type { Marker } from "./view/marks.ts";
import type { StageLayout, StageSymbol } from "./view/stage-view.ts";

/** A statement of a step's result or evidence, which is checked before either is shown. */
export interface StepFact {
  readonly condition: Condition;
  /** Says what happened instead if the condition does not hold. */
  readonly text: string;
}

export function fact(condition: Condition, text: string): StepFact {
  return { condition, text };
}

/** One of several possible results of a step. The first whose `when` condition holds is shown. */
export interface StepOutcome {
  readonly when: Condition;
  readonly text: string;
  /** The facts that only this result states. */
  readonly facts?: readonly StepFact[];
}

export function when(
  condition: Condition,
  text: string,
  ...facts: readonly StepFact[]
): StepOutcome {
  return { when: condition, text, facts };
}

/** The last outcome of a list, which is shown if no other applies. */
export function otherwise(text: string, ...facts: readonly StepFact[]): StepOutcome {
  return when(always, text, ...facts);
}

/** A button that removes an obstacle. */
export interface ObstacleFix {
  readonly label: string;
  readonly actions: readonly ClusterAction[];
}

/** A fact that must hold throughout a step, and not only at its end. */
export interface StepRequirement extends StepFact {
  /** If omitted, the step needs a restart, even if the condition holds again later. */
  readonly fix?: ObstacleFix;
}

export function stepRequirement(
  condition: Condition,
  text: string,
  fix?: ObstacleFix,
): StepRequirement {
  return { condition, text, ...(fix && { fix }) };
}

/** Requires that the named node remains the leader. */
export function stillLeads(node: string): StepRequirement {
  return stepRequirement(
    leader({ node }),
    `This step needs node {${node}} as the leader, and it no longer is.`,
  );
}

/** Requires that the client does not give up on a request of an earlier step. */
export function keepsWaitingFor(request: string): StepRequirement {
  return stepRequirement(
    not(requestCanceled(request)),
    "This step needs a client that waits for its response, and it has stopped waiting.",
  );
}

/** Requires that a node is isolated before a later term can wait among its unread messages. */
export function isolatedBeforeElection(node: string): StepRequirement {
  return stepRequirement(
    any(cutOff(node), noNewTerm),
    `An election began before you isolated node {${node}}.`,
  );
}

/** Declares what the stage shows during a step. The step's tasks determine its controls. */
export interface StepView extends StageLayout {
  /** The marks that follow the cluster throughout the step. They must not reveal a prediction. */
  readonly marks?: readonly Marker[];
  /** The marks that appear when the step is complete. Each lasts until its node changes. */
  readonly evidence?: readonly Marker[];
  /** The symbols that no earlier step or lesson shows. */
  readonly introduces?: readonly StageSymbol[];
  /** If true, the logs begin with the last entry that was committed before the step. */
  readonly hidesHistory?: true;
  /**
   * Replaces the summary of the cluster, if that would use unknown terms or reveal a prediction. The
   * summary returns whenever the condition does not hold.
   */
  readonly headline?: Pick<StepOutcome, "when" | "text">;
}

export interface LessonStep {
  /** A short heading for the step. */
  readonly title: string;
  /**
   * The explanation. It stays on the screen whatever the user does, so it leaves it to the headline
   * to say whether time is frozen. Texts may contain `code`, **terms** and {name} placeholders.
   */
  readonly text: string;
  readonly view: StepView;
  /**
   * A multiple-choice question that precedes the checklist. The step's title and text must not
   * reveal the answer.
   */
  readonly prediction?: Prediction;
  /**
   * Shows a model of two replicas without Raft (`sketch.ts`), on which the user performs this step.
   */
  readonly sketch?: Sketch;
  /** The checklist. The step completes when these tasks are done and `until` holds. */
  readonly tasks: readonly Task[];
  readonly until?: Condition;
  readonly requires?: readonly StepRequirement[];
  /**
   * Everything that the result and the evidence state beyond the tasks, `until` and `requires`. If a
   * fact is false when the step would complete, the step needs a restart.
   */
  readonly facts?: readonly StepFact[];
  /**
   * A condition that may hold briefly before the step completes. The names that it binds can still
   * be used in the tasks' conditions and the result.
   */
  readonly meanwhile?: Condition;
  /**
   * If true, time is frozen when the step completes, because the next step starts from exactly that
   * state. A simulation stops at the very event.
   */
  readonly freezes?: true;
  /** The text that is shown when the step is complete, filled in with values from this run. */
  readonly result: string | readonly StepOutcome[];
}

/** The final step of a lesson: a question that the user answers by experimenting on the cluster. */
export interface LessonQuestion extends LessonStep {
  /**
   * The step after which the question branches off: 1 for the first step, or 0 for the start of the
   * lesson. If omitted, the question continues from the current state.
   */
  readonly from?: number;
}

/** Performs moves before a lesson starts, and then advances time until `until` holds. */
export interface SetupAction {
  /** The long-lived client that the action controls. */
  readonly clientName?: string;
  readonly moves?: Task["moves"];
  readonly until?: Condition;
}

export interface Lesson {
  /** The lesson's id in URLs, as in `?lesson=a-write`. It never changes. */
  readonly name: string;
  /** The topic, in the Raft paper's terms. */
  readonly title: string;
  /** A short summary for the list of lessons. */
  readonly idea: string;
  /** Where to read more, such as "Raft paper, section 5.3". Omitted for etcd's features. */
  readonly reading?: string;
  readonly minutes: number;
  readonly nodes: number;
  /**
   * The seed of the simulated cluster in the web UI. The lesson must also work with any other seed.
   */
  readonly seed: number;
  /** If true, the lesson starts with time frozen, and the user advances it step by step. */
  readonly frozen?: true;
  /** The initial speed, if slow motion does not suit the lesson. */
  readonly speed?: number;
  /** If true, any write that the tasks do not ask for forces a restart of the step. */
  readonly needsExactWrites?: true;
  /**
   * The term of each entry in each node's initial log. Such a cluster starts without a leader, and
   * elects one without PreVote.
   */
  readonly logs?: StartingLogs;
  /** Actions that run before the lesson starts, once the cluster has a leader. */
  readonly setUp?: readonly SetupAction[];
  readonly steps: readonly LessonStep[];
  readonly question: LessonQuestion;
  /** The reason why the lesson cannot run on real processes. Omitted if it can. */
  readonly onlySimulated?: string;
}
