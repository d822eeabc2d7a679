/**
 * Binds the names in a lesson to objects of the current run: for example, `leader` to node 3, or
 * `entry` to index 7 of term 2.
 */
import { leaderOf, nodeById, type ClusterNode, type ClusterView } from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import type { SketchDelivery } from "./sketch.ts";

/**
 * Refers to a node. A string is a name that was bound at the start of the lesson (`leader`, `a`,
 * `b`, `c`…) or by a condition's `as`. `{ but }` selects the first running node that is not in the
 * list.
 */
export type NodeRef = string | { readonly but: readonly NodeRef[] };

export type NameBinding =
  | { readonly kind: "node"; readonly nodeId: NodeId }
  | { readonly kind: "entry"; readonly index: LogIndex; readonly term: Term }
  | { readonly kind: "request"; readonly requestId: string }
  /** A fencing token: the key with which a client holds a lock, and the revision that created it. */
  | { readonly kind: "token"; readonly key: string; readonly revision: number };

export type NameBindings = Readonly<Record<string, NameBinding>>;

/** A cluster view, together with the lesson's names (such as `leader`) and what they refer to. */
export interface LessonContext {
  readonly view: ClusterView;
  readonly names: NameBindings;
  /** The writes that the user has delivered in the step's two-replica model (`sketch.ts`). */
  readonly deliveries?: readonly SketchDelivery[];
}

/**
 * Binds the initial node names: `leader`, and `a`, `b`, `c`… for the nodes after it on the drawn
 * ring. One straight line can therefore separate consecutive names from the rest. If there is no
 * leader yet, the first node is named `leader`.
 */
export function initialNames(view: ClusterView): NameBindings {
  const leaderId = (leaderOf(view) ?? view.nodes[0])?.nodeId;
  const names: Record<string, NameBinding> = {};
  if (leaderId !== undefined) names["leader"] = { kind: "node", nodeId: leaderId };
  const others = [
    ...view.nodes.filter(({ nodeId }) => nodeId > (leaderId ?? 0)),
    ...view.nodes.filter(({ nodeId }) => nodeId < (leaderId ?? 0)),
  ];
  for (const [at, { nodeId }] of others.entries()) {
    names[String.fromCodePoint("a".codePointAt(0)! + at)] = { kind: "node", nodeId };
  }
  return names;
}

function listNames(names: NameBindings): string {
  return Object.keys(names).join(", ") || "(none)";
}

export function bindingOf<Kind extends NameBinding["kind"]>(
  name: string,
  kind: Kind,
  names: NameBindings,
): Extract<NameBinding, { kind: Kind }> {
  const binding = names[name];
  if (binding?.kind === kind) return binding as Extract<NameBinding, { kind: Kind }>;
  const found =
    binding === undefined ? `none of that name; there are ${listNames(names)}` : binding.kind;
  throw new Error(`cannot find '${name}': expected the name of a ${kind}, got ${found}`);
}

/** Resolves a node reference to an id. Throws if the reference uses an unbound name. */
export function resolveNodeId(ref: NodeRef, context: LessonContext): NodeId {
  if (typeof ref === "string") return bindingOf(ref, "node", context.names).nodeId;
  const excludedIds = ref.but.map((other) => resolveNodeId(other, context));
  const found = context.view.nodes.find(
    ({ nodeId, health }) => health === "running" && !excludedIds.includes(nodeId),
  );
  // If no node matches, return the invalid id 0, so that the action is rejected with an
  // explanation.
  return found?.nodeId ?? 0;
}

export function resolveNode(ref: NodeRef, context: LessonContext): ClusterNode | undefined {
  return nodeById(context.view, resolveNodeId(ref, context));
}
