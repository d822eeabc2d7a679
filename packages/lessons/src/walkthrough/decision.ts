/** Places the nodes' decisions in the time of a walkthrough. */
import { hasDeliberateBug } from "@raftarium/narration";
import { canDeliver, hasProcess, type ClusterView } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import type { Decision, RuleVerdict } from "../rules/decision.ts";
import type { Situation } from "../rules/evidence.ts";
import type { TracedObservation } from "../rules/tracer.ts";

export interface TimedDecision extends Decision {
  readonly nodeId: NodeId;
  readonly fromUs: number;
  readonly atUs: number;
  /** The cluster just after the decision. */
  readonly view: ClusterView;
}

export interface Moment extends TracedObservation, Situation {
  /** The latest round of heartbeats that the node has sent to confirm reads, or -1 if unknown. */
  readonly readRound: number;
}

/** Picks the decisions that belong to one line of the story. */
export interface Selector {
  take(moment: Moment): readonly TimedDecision[];
  /** Removes the decisions that turned out not to matter. */
  prune?(decisions: readonly TimedDecision[]): readonly TimedDecision[];
}

export function isStep(verdict: RuleVerdict | null | undefined): verdict is RuleVerdict & Decision {
  return verdict?.mark !== undefined;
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

/** Returns the other nodes that have a process, and a link from the moment's node. */
export function reachableFrom({ nodeId, view }: Pick<Moment, "nodeId" | "view">): Set<NodeId> {
  const others = view.nodes.filter((node) => node.nodeId !== nodeId && hasProcess(node));
  return new Set(
    others.map((node) => node.nodeId).filter((id) => canDeliver(view, nodeId, id, "append")),
  );
}
