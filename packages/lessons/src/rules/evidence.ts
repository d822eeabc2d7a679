/** Builds the evidence for a decision: the values that a node compared, and the messages it had. */
import { pluralize } from "@raftarium/bytes";
import { tallyOf, type Mark } from "@raftarium/narration";
import { voterSetsOf } from "@raftarium/observer";
import type { ClusterNode, ClusterView, MessageFlight } from "@raftarium/observer";
import type { LogIndex, NodeId } from "@raftarium/raft";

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

/** The values that a node compares, and the log entries from which they come. */
export interface Evidence {
  readonly comparisons: readonly Comparison[];
  readonly entries: readonly Readonly<{ nodeId: NodeId; index: LogIndex }>[];
}

/** The circumstances in which a node decides. */
export interface Situation {
  /** The node's state before the observation. */
  readonly before: ClusterNode;
  readonly view: ClusterView;
  /** The latest messages that the node has received, oldest first. */
  readonly inbox: readonly StepMessage[];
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
  { view, before }: Situation,
  name: string,
  nodeIds: readonly NodeId[],
  caption = name,
): { readonly comparisons: readonly Comparison[]; readonly mark: Mark } {
  const comparisons = voterSetsOf(view, before.configuration).map(({ voters, needed }, at, all) => {
    const counted = voters.filter((voter) => nodeIds.includes(voter));
    const half = all.length === 1 ? "" : at === 0 ? "new " : "old ";
    const set = pluralize(voters.length, `${half}voter`);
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
  { inbox }: Situation,
  sources: readonly NodeId[],
  matches: (message: StepMessage["message"]) => boolean,
): StepMessage[] {
  return sources.flatMap(
    (nodeId) =>
      inbox.findLast(({ source, message }) => source === nodeId && matches(message)) ?? [],
  );
}
