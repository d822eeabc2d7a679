/** Defines one node's decision in a walkthrough, and the evidence for it. */
import { hasDeliberateBug, tallyOf, type Mark } from "@raftarium/narration";
import {
  canDeliver,
  hasProcess,
  voterSetsOf,
  type ClusterView,
  type MessageFlight,
} from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import type { RuleName } from "../rules/rules.ts";
import type { TracedObservation } from "../rules/tracer.ts";
import type { CodeName } from "./code.ts";

export interface StepMessage extends Pick<MessageFlight, "source" | "target" | "message"> {
  readonly sentAtUs?: number;
  readonly isLost?: true;
}

/** A value, and the nodes that hold it or that were counted for it. */
export interface Operand {
  readonly name: string;
  readonly value: number | string;
  readonly nodeIds: readonly NodeId[];
  readonly isCount?: true;
}

export interface Comparison {
  readonly left: Operand;
  readonly right: Operand;
  readonly result: string;
  /** True if it matters only whether the values are equal, and not which is greater. */
  readonly isUnordered?: true;
  /** Set if this comparison allowed or prevented the action. */
  readonly tone?: "yes" | "no" | undefined;
}

/**
 * The texts continue a sentence whose subject is the deciding node. In a text that several nodes
 * can share, `{one|many}` gives both forms of a word.
 */
export interface Decision {
  readonly action: string;
  /** The rest of the sentence, including its leading punctuation. */
  readonly reason?: string;
  /** Omitted for a fault, or for an action that no rule of Raft governs. */
  readonly rule?: RuleName;
  /** The code that the node ran. It is omitted unless the observations leave only one path. */
  readonly code?: CodeName | undefined;
  /** The time of the input that caused the decision, if that is not the moment or its request. */
  readonly fromUs?: number;
  /** Whole sentences with background that the decision's own sentence has no room for. */
  readonly note?: string | undefined;
  /** True if the nodes that make this same decision independently may share one step. */
  readonly isShareable?: boolean;
  /** More general texts, under which the similar decisions of one round share a step. */
  readonly summary?: { readonly action: string; readonly reason: string };
  /** The followers whose matchIndex decided, or the one whose nextIndex did too. */
  readonly progressOf?: "all" | NodeId;
  /** The node's caption on the stage. */
  readonly mark: Mark;
  readonly comparisons?: readonly Comparison[];
  /** The messages on which the node decided. */
  readonly messages?: readonly StepMessage[];
  /** The reply that the node sent as a result. */
  readonly reply?: StepMessage | undefined;
  /** The way of a forwarded request or of its response, which are not Raft messages. */
  readonly relayed?: Pick<StepMessage, "source" | "target">;
  /** `formerTerm` is the term of an entry that the decision replaced. */
  readonly entries?: readonly Readonly<{ nodeId: NodeId; index: LogIndex; formerTerm?: Term }>[];
  /** A node's decisions in one series are repetitions, of which the first and last are shown. */
  readonly series?: string | undefined;
  /** True if the decision is a count that includes the earlier ones of its series. */
  readonly isCount?: boolean;
  /** True if the decision is inferred from several observations, so that none may be missing. */
  readonly isInferred?: boolean;
  /** Replaces the parts that may be wrong if a busy node has reported only its latest values. */
  readonly ifBusy?: Partial<Decision>;
  /** True if the decision ends the walkthrough, even if a node reported one of its causes later. */
  readonly isOutcome?: boolean;
  /** Replaces the sentence if the node broke the rule. */
  readonly violation?: string;
  /** The check that failed during this step. Its sentence replaces all others. */
  readonly failedCheck?: { readonly invariant: string; readonly sentence: string };
}

export interface TimedDecision extends Decision {
  readonly nodeId: NodeId;
  readonly fromUs: number;
  readonly atUs: number;
  /** The cluster just after the decision. */
  readonly view: ClusterView;
}

export interface Moment extends TracedObservation {
  /** The latest messages that the node has received, oldest first. */
  readonly inbox: readonly StepMessage[];
  /** The latest round of heartbeats that the node has sent to confirm reads, or -1 if unknown. */
  readonly readRound: number;
}

/** Picks the decisions that belong to one line of the story. */
export interface Selector {
  take(moment: Moment): readonly TimedDecision[];
  /** Removes the decisions that turned out not to matter. */
  prune?(decisions: readonly TimedDecision[]): readonly TimedDecision[];
}

/** Attributes a decision, if there is one, to the moment's node. */
export function decided(moment: Moment, decision: Decision | null): TimedDecision[] {
  if (decision === null) return [];
  const { nodeId, timeUs: atUs, verdict } = moment;
  const nodes = moment.view.nodes.map((node) => ({ ...node }));
  const view = { ...moment.view, nodes, messages: new Map(), requests: new Map() };
  const broken = verdict?.effect === "violated" && {
    rule: verdict.rules[0],
    violation: verdict.text,
    isShareable: false,
    // A deliberate bug is not in the source, whereas an edit is.
    code: hasDeliberateBug(moment.before) ? undefined : decision.code,
  };
  return [{ fromUs: moment.request?.atUs ?? atUs, ...decision, ...broken, nodeId, atUs, view }];
}

export function operand(name: string, value: number | string, ...nodeIds: NodeId[]): Operand {
  return { name, value, nodeIds: nodeIds.toSorted((a, b) => a - b) };
}

export function countOf(name: string, nodeIds: readonly NodeId[]): Operand {
  return { ...operand(name, nodeIds.length, ...nodeIds), isCount: true };
}

export function mark(text: string, tone?: Mark["tone"]): Mark {
  return { wordings: [text, text.split(/[ :]/u)[0]!], ...(tone && { tone }) };
}

/** Compares two operands that must pass a check. */
export function check(
  left: Operand,
  right: Operand,
  isPassed: boolean,
  [passed, failed]: readonly [string, string],
): Comparison {
  return { left, right, result: isPassed ? passed : failed, tone: isPassed ? "yes" : "no" };
}

/** Compares the counted nodes with a majority of each of the deciding node's sets of voters. */
export function majorityOf(
  { view, before }: Pick<Moment, "view" | "before">,
  name: string,
  nodeIds: readonly NodeId[],
  caption = name,
): { readonly comparisons: readonly Comparison[]; readonly mark: Mark } {
  const comparisons = voterSetsOf(view, before.configuration).map(({ voters, needed }, at, all) => {
    const counted = voters.filter((voter) => nodeIds.includes(voter));
    const half = all.length === 1 ? "" : at === 0 ? "new " : "old ";
    const set = `${voters.length} ${half}voter${voters.length === 1 ? "" : "s"}`;
    return check(
      countOf(name, counted),
      operand(`majority of ${set}`, needed),
      counted.length >= needed,
      ["a majority", "too few"],
    );
  });
  const tally = tallyOf(view, before, nodeIds);
  const count = `${tally.has} of ${tally.of}`;
  return { comparisons, mark: { wordings: [`${count} ${caption}`, count], tally } };
}

/** Returns the latest matching message that the node has received from each of the sources. */
export function receivedFrom(
  { inbox }: Moment,
  sources: readonly NodeId[],
  matches: (message: StepMessage["message"]) => boolean,
): StepMessage[] {
  return sources.flatMap(
    (nodeId) =>
      inbox.findLast(({ source, message }) => source === nodeId && matches(message)) ?? [],
  );
}

/** Returns the other nodes that have a process, and a link from the moment's node. */
export function reachableFrom({ nodeId, view }: Pick<Moment, "nodeId" | "view">): Set<NodeId> {
  const others = view.nodes.filter((node) => node.nodeId !== nodeId && hasProcess(node));
  return new Set(
    others.map((node) => node.nodeId).filter((id) => canDeliver(view, nodeId, id, "append")),
  );
}
