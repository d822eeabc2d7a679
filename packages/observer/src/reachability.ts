/**
 * Computes which nodes can reach each other, given process health and link faults, and whether they
 * form a quorum.
 */
import type { Configuration, NodeId } from "@raftarium/raft";
import type { LinkView, MessageKind } from "./observation.ts";
import {
  isAttached,
  isExcluded,
  leaderOf,
  linkKey,
  nodeById,
  type ClusterNode,
  type ClusterView,
} from "./view.ts";

/**
 * A set of voters and the size of its majority. Joint consensus needs a majority of each of two
 * sets (section 6).
 */
export interface VoterSet {
  readonly voters: readonly NodeId[];
  readonly needed: number;
}

/** A voter set and the number of its voters that a node can reach, including the node itself. */
export interface ReachableVoters extends VoterSet {
  readonly reached: number;
}

/**
 * Returns the node with the most reliable configuration: the leader, or else the node with the
 * highest commit index.
 */
export function mostUpToDateNode(view: ClusterView): ClusterNode | undefined {
  let best = leaderOf(view);
  if (best !== undefined) return best;
  for (const node of view.nodes) {
    if (node.configuration.voters.length === 0) continue;
    if (best === undefined || node.commitIndex > best.commitIndex) best = node;
  }
  return best;
}

/** Returns the size of the smallest majority of the voters. */
export function majorityOf(voters: readonly unknown[]): number {
  return Math.floor(voters.length / 2) + 1;
}

export function isMajority(nodeIds: readonly NodeId[], voters: readonly NodeId[]): boolean {
  return voters.filter((voter) => nodeIds.includes(voter)).length >= majorityOf(voters);
}

/** Returns true if the nodes include a majority of the voters, and of any outgoing voters. */
export function isQuorum(
  nodeIds: readonly NodeId[],
  { voters, votersOutgoing }: Pick<Configuration, "voters" | "votersOutgoing">,
): boolean {
  return (
    isMajority(nodeIds, voters) &&
    (votersOutgoing.length === 0 || isMajority(nodeIds, votersOutgoing))
  );
}

function voterSetOf(voters: readonly NodeId[]): VoterSet {
  return { voters, needed: majorityOf(voters) };
}

/**
 * Returns the voter sets of a configuration. If no configuration is known, all nodes count as
 * voters.
 */
export function voterSetsOf(
  view: ClusterView,
  configuration?: Configuration,
): readonly [VoterSet, ...VoterSet[]] {
  const { voters = [], votersOutgoing = [] } = configuration ?? {};
  const all = voters.length > 0 ? voters : view.nodes.map(({ nodeId }) => nodeId);
  const outgoing = votersOutgoing.length > 0 ? [voterSetOf(votersOutgoing)] : [];
  return [voterSetOf(all), ...outgoing];
}

/** Returns the voters of the newest observed configuration. */
export function votersOf(view: ClusterView): readonly NodeId[] {
  return voterSetsOf(view, mostUpToDateNode(view)?.configuration)[0].voters;
}

/** Returns true if the node is running and is not excluded from the cluster. */
export function isParticipating(node: ClusterNode | undefined): node is ClusterNode {
  return node !== undefined && node.health === "running" && !isExcluded(node);
}

/** Returns false for a node that has not reported its state, and whose term 0 is only a default. */
export function hasObservedTerm({ known, term, health }: ClusterNode): boolean {
  return known || term > 0 || health === "running";
}

/** Returns the members that may be running, but whose events do not reach the observer. */
export function unobservedNodeIds(view: ClusterView): readonly NodeId[] {
  const silent = view.nodes.filter(({ health }) => health === "silent").map(({ nodeId }) => nodeId);
  const informed = mostUpToDateNode(view);
  // Only an attached cluster has members that the observer must discover.
  if (informed === undefined || !isAttached(informed)) return silent;
  const { voters, votersOutgoing, learners } = informed.configuration;
  const members = new Set([...voters, ...votersOutgoing, ...learners]);
  const undiscovered = [...members].filter((nodeId) => nodeById(view, nodeId) === undefined);
  return [...silent, ...undiscovered].toSorted((a, b) => a - b);
}

/** Returns true if the link from `source` to `target` can deliver messages of this kind. */
export function canDeliver(
  view: ClusterView,
  source: NodeId,
  target: NodeId,
  kind: MessageKind,
): boolean {
  const link = view.links.get(linkKey(source, target));
  if (link === undefined || (!link.cut && link.dropRate < 1)) return true;
  return link.messageKinds.length > 0 && !link.messageKinds.includes(kind);
}

/**
 * Returns true if `source` can send a request of this kind to `target` and receive the response.
 */
export function canRoundTrip(
  view: ClusterView,
  source: NodeId,
  target: NodeId,
  kind: MessageKind,
): boolean {
  if (source === target) return true;
  const other = nodeById(view, target);
  // A node that does not respond to the observer may still respond to its peers, so it counts as
  // available if the source node reports a ready connection to it.
  const isAvailable =
    isParticipating(other) ||
    (nodeById(view, source)?.connections.get(target) === "ready" &&
      unobservedNodeIds(view).includes(target));
  return (
    isAvailable && canDeliver(view, source, target, kind) && canDeliver(view, target, source, kind)
  );
}

/**
 * Returns the first voter set in which the node cannot reach a majority, or undefined if it can
 * reach a quorum.
 */
export function missingQuorumOf(
  view: ClusterView,
  { nodeId, configuration }: Pick<ClusterNode, "nodeId" | "configuration">,
  kind: MessageKind,
): ReachableVoters | undefined {
  return voterSetsOf(view, configuration)
    .map((voterSet) => ({
      ...voterSet,
      reached: voterSet.voters.filter((voter) => canRoundTrip(view, nodeId, voter, kind)).length,
    }))
    .find(({ reached, needed }) => reached < needed);
}

/**
 * Returns true if the node can reach a majority of the voters, counting itself. In joint consensus,
 * both sets are checked.
 */
export function reachesMajority(view: ClusterView, node: ClusterNode): boolean {
  const { nodeId } = node;
  const { configuration } = mostUpToDateNode(view) ?? node;
  return (
    isParticipating(node) &&
    missingQuorumOf(view, { nodeId, configuration }, "append") === undefined
  );
}

/** Returns true if the link is cut for all message kinds. */
export function isCut(link: LinkView | undefined): boolean {
  return link !== undefined && link.cut && link.messageKinds.length === 0;
}

/**
 * Returns the groups of nodes that are connected directly or through other nodes. Each group is
 * sorted by id.
 *
 * @param links the links, keyed by `linkKey`.
 */
export function partitionGroups(
  nodeIds: readonly NodeId[],
  links: ReadonlyMap<string, LinkView>,
): readonly (readonly NodeId[])[] {
  const left = new Set(nodeIds);
  const groups: NodeId[][] = [];
  for (const first of nodeIds) {
    if (!left.delete(first)) continue;
    const group = [first];
    for (const member of group) {
      for (const other of left) {
        const isApart = isCut(links.get(linkKey(member, other)));
        if (isApart && isCut(links.get(linkKey(other, member)))) continue;
        left.delete(other);
        group.push(other);
      }
    }
    groups.push(group.toSorted((a, b) => a - b));
  }
  return groups;
}
