/** Defines the lines of the story, each of which tells one thing that happened. */
import type { ClusterNode, RequestView } from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import type { TextSpan } from "../spans.ts";

/** The part of a run that a line's walkthrough covers. `toUs` is omitted while the line is open. */
export type ReplaySubject = { readonly fromUs: number; readonly toUs?: number } & Readonly<
  | { kind: "request"; request: RequestView }
  /** `nodeId` ended the election, by winning it or by following a leader. */
  | { kind: "election"; nodeId?: NodeId }
  | { kind: "step-down"; nodeId: NodeId }
  | { kind: "catch-up"; nodeId: NodeId; index: LogIndex }
  | { kind: "membership"; index: LogIndex }
  /** The entry in which a timer has fired. `key` is the timer's key as display text. */
  | { kind: "timer"; key: string; index: LogIndex; term: Term }
  /** A single decision, which the node reported at `toUs`. */
  | { kind: "broken-rule"; nodeId: NodeId; toUs: number }
  /** The step at `toUs` during which a check failed, after an earlier one that broke a rule. */
  | {
      kind: "failed-check";
      nodeId: NodeId;
      toUs: number;
      earlier?: { nodeId: NodeId; toUs: number };
    }
>;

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
    | "lock"
    | "timer"
    | "omission"
    | "violation";
  /** The time by which the line is ordered. */
  readonly atUs: number;
  /** The outcome. */
  readonly title: readonly TextSpan[];
  /** A short form of the steps, for when they are collapsed. */
  readonly summary?: string;
  readonly steps: readonly string[];
  /** Explains an outcome that is open or surprising. */
  readonly note?: string;
  /** Prevents a wrong conclusion from the title, and is therefore always shown. */
  readonly caveat?: string;
  /** The process that a restart began, and the commit index that the node had known before. */
  readonly restart?: Pick<ClusterNode, "nodeId" | "incarnation" | "commitIndex">;
  /** The winner of an election, and the votes that it had counted when it won. */
  readonly victory?: {
    readonly nodeId: NodeId;
    readonly term: Term;
    readonly votes: readonly NodeId[];
  };
  readonly replay?: ReplaySubject;
}

export type Sentences = readonly (string | false | null | undefined)[];

/** Returns the sentences whose condition holds, each with a full stop. */
export function sentences(...texts: Sentences): string[] {
  return texts.flatMap((text) => (text ? [text.endsWith(".") ? text : `${text}.`] : []));
}
