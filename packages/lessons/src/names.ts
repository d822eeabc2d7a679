/**
 * Binds the names in a lesson to objects of the current run: for example, `leader` to node 3, or
 * `entry` to index 7 of term 2.
 */
import { leaderOf, nodeById, type ClusterNode, type ClusterView } from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";

/**
 * Refers to a node. A string is a name that was bound at the start of the lesson (`leader`, `a`,
 * `b`, `c`…) or by a condition's `as`. `{ but }` selects the first running node that is not in the
 * list.
 */
export type Who = string | { readonly but: readonly Who[] };

export type Thing =
  | { readonly kind: "node"; readonly nodeId: NodeId }
  | { readonly kind: "entry"; readonly index: LogIndex; readonly term: Term }
  | { readonly kind: "request"; readonly requestId: string };

export type Names = Readonly<Record<string, Thing>>;

/** A cluster view together with the names that are bound in it. */
export interface Now {
  readonly view: ClusterView;
  readonly names: Names;
}

/** Binds the initial node names: `leader`, and `a`, `b`, `c`… for the other nodes. */
export function namesIn(view: ClusterView): Names {
  const leaderId = leaderOf(view)?.nodeId;
  const names: Record<string, Thing> = {};
  if (leaderId !== undefined) names["leader"] = { kind: "node", nodeId: leaderId };
  const others = view.nodes.filter(({ nodeId }) => nodeId !== leaderId);
  for (const [at, { nodeId }] of others.entries()) {
    names[String.fromCodePoint("a".codePointAt(0)! + at)] = { kind: "node", nodeId };
  }
  return names;
}

function known(names: Names): string {
  return Object.keys(names).join(", ") || "(none)";
}

export function thingOf<Kind extends Thing["kind"]>(
  name: string,
  kind: Kind,
  names: Names,
): Extract<Thing, { kind: Kind }> {
  const thing = names[name];
  if (thing?.kind === kind) return thing as Extract<Thing, { kind: Kind }>;
  const found = thing === undefined ? `none of that name; there are ${known(names)}` : thing.kind;
  throw new Error(`cannot find '${name}': expected the name of a ${kind}, got ${found}`);
}

/** Resolves a node reference to an id. Throws if the reference uses an unbound name. */
export function idOf(who: Who, now: Now): NodeId {
  if (typeof who === "string") return thingOf(who, "node", now.names).nodeId;
  const not = who.but.map((other) => idOf(other, now));
  const found = now.view.nodes.find(
    ({ nodeId, health }) => health === "running" && !not.includes(nodeId),
  );
  // If no node matches, return the invalid id 0, so that the action is rejected with an
  // explanation.
  return found?.nodeId ?? 0;
}

export function nodeOf(who: Who, now: Now): ClusterNode | undefined {
  return nodeById(now.view, idOf(who, now));
}
