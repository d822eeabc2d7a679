/** Defines the lines of the story, each of which tells one thing that happened. */
import type { NodeId, Term } from "@raftarium/raft";
import type { TextSpan } from "../spans.ts";

/** The part of a run that a line's replay shows. */
export interface ReplayPlan {
  /** The times at which the line's steps happened, in ascending order. */
  readonly momentsUs: readonly number[];
  /** The start of a wait before the first step, which the replay fast-forwards. */
  readonly waitFromUs?: number | undefined;
}

export interface StoryLine {
  /** Stays the same when the line is revised. */
  readonly id: string;
  readonly topic:
    | "request"
    | "load"
    | "campaign"
    | "election"
    | "fault"
    | "catch-up"
    | "membership"
    | "violation";
  /** The time by which the line is ordered. */
  readonly atUs: number;
  /** The outcome. */
  readonly title: readonly TextSpan[];
  /** A short form of the steps, for when they are collapsed. */
  readonly summary?: string;
  readonly steps: readonly string[];
  /** Explains an outcome that is open or surprising. It is shown even if the steps are collapsed. */
  readonly note?: string;
  /** The winner of an election, and the votes that it had counted when it won. */
  readonly victory?: {
    readonly nodeId: NodeId;
    readonly term: Term;
    readonly votes: readonly NodeId[];
  };
  readonly replay?: ReplayPlan;
}

export type Sentences = readonly (string | false | null | undefined)[];

/** Returns the sentences whose condition holds, each with a full stop. */
export function sentences(...texts: Sentences): string[] {
  return texts.flatMap((text) => (text ? [text.endsWith(".") ? text : `${text}.`] : []));
}
