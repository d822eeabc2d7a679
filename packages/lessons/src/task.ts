/**
 * Defines a task, which is one item of a step's checklist. One definition provides the instruction,
 * the highlighted control, the check mark and 'Do it for me', so they cannot disagree.
 */
import type { ClientRequest, ClusterAction } from "@raftarium/faults";
import type { NodeId } from "@raftarium/raft";
import type { Condition, ConditionContext } from "./condition.ts";
import type { LessonContext } from "./names.ts";
import type { SketchDelivery } from "./sketch.ts";
import type { ControlName } from "./view/stage-view.ts";

/** An operation on the cluster that a lesson performs on the user's behalf. */
export type LessonMove =
  | { readonly kind: "act"; readonly action: ClusterAction }
  | { readonly kind: "freeze" | "thaw" }
  | { readonly kind: "speed"; readonly speed: number }
  /** Executes the next pending event if time is frozen; otherwise lets time pass. */
  | { readonly kind: "time" }
  /** Waits briefly for the effect of an earlier move, without stepping. */
  | { readonly kind: "idle" }
  /** Delivers a write in the step's sketch, which does not affect the cluster. */
  | { readonly kind: "deliver"; readonly delivery: SketchDelivery };

/** The control of the web UI with which the user performs a task. Names are the UI's labels. */
export type UiControl =
  | { readonly kind: "menu"; readonly nodeId: NodeId; readonly item: string }
  | { readonly kind: "site-menu"; readonly siteName: string; readonly item: string }
  | {
      readonly kind: "button";
      readonly name: "Freeze" | "Step" | "Partition" | "Heal all" | "Add node";
    }
  /** A control of the lesson itself: a task's own button, or one in the two-replica sketch. */
  | { readonly kind: "lesson"; readonly name: string }
  /** A dropdown in the 'Faults and settings' panel. */
  | { readonly kind: "setting"; readonly name: string; readonly value: number }
  | { readonly kind: "request"; readonly request: ClientFormValues };

/** The contents of the client form. */
export type ClientFormValues = Omit<ClientRequest, "requestId" | "timeoutMs">;

export interface TaskContext extends ConditionContext {
  /** The ids of the requests that finished too early: before the preceding tasks were done. */
  readonly earlyRequestIds: readonly string[];
}

export interface Task {
  /** The instruction, which may contain placeholders that are bound at the start of the step. */
  readonly text: string;
  /** Holds if the task is done. The names that it binds are available to the rest of the step. */
  readonly isDone: (context: TaskContext) => ReturnType<Condition>;
  /** Returns the moves that perform the task. Omitted if the user only waits or steps. */
  readonly moves?: (context: LessonContext) => readonly LessonMove[];
  /** Returns the control to highlight, or null if there is nothing to press. */
  readonly control: (context: LessonContext) => UiControl | null;
  /** The controls that a step with this task offers. */
  readonly needs?: readonly ControlName[];
  /** The label of a button in the checklist that performs the whole task. */
  readonly button?: string;
  /** If true, the step can complete without the task, as when the user steps instead of unfreezing. */
  readonly isOptional?: boolean;
  /** If true, the task stays done when its condition stops holding. */
  readonly isLatched?: boolean;
  /** If true, the task is done only after the tasks before it, not counting optional ones. */
  readonly isOrdered?: boolean;
  /** If true, the moves may take effect only as time passes, so a frozen cluster must be stepped. */
  readonly needsTime?: boolean;
  /** Present if the task is a client request. */
  readonly request?: RequestCheck;
}

/** Compares the requests that the user sent with the one that a task asks for. */
export interface RequestCheck {
  readonly operation: "put" | "get";
  readonly key: string;
  /** Returns the ids of the finished requests that match, or none if their order is irrelevant. */
  readonly finishedIds: (context: ConditionContext) => readonly string[];
  /** Explains why a request does not count. Returns null if it counts. */
  readonly mismatchOf: (requestId: string, context: TaskContext) => RequestMismatch | null;
}

/** Says what was wrong with a request, and how to correct it. */
export interface RequestMismatch {
  readonly reason: string;
  readonly advice: string;
}

export function act(action: ClusterAction): LessonMove {
  return { kind: "act", action };
}
