/** Formats node status labels and other phrases that several views share. */
import { agree, formatDuration, pluralize } from "@raftarium/bytes";
import {
  activeHostFaults,
  hasNoData,
  hasObservedTerm,
  isAttached,
  voterSetsAt,
  EDITED,
  hasProcess,
  nodesStoringEntry,
  isDiskErrorExit,
  isExcluded,
  mostUpToDateNode,
  formatList,
  displayedRoleOf,
  isMajority,
  type ClusterNode,
  type ClusterView,
} from "@raftarium/observer";
import type { Configuration, Exclusion, LogIndex, NodeId, Term } from "@raftarium/raft";

const SIGNALS: Record<string, string> = {
  SIGKILL: "crashed",
  SIGTERM: "terminated (15)",
  SIGINT: "interrupted (2)",
  SIGABRT: "aborted (6)",
  SIGSEGV: "segmentation fault (11)",
};

/** The description of an excluded node, for each reason. */
export const EXCLUDED_NODE_DESCRIPTIONS: Record<Exclusion, string> = {
  forgotten: "is excluded: its data directory was lost",
  elsewhere: "is excluded: it founded a cluster of its own",
  removed: "is excluded: it was removed while it was away",
  superseded: "is excluded: the cluster was recovered without it",
};

/** Describes a node that is excluded because its peers expect it at another address. */
export function formatUnexpectedAddress(expectedAt: string): string {
  return `is excluded: the others expect it at ${expectedAt}`;
}

/** Describes why a node is excluded. Returns null if the node is not excluded or has no process. */
export function formatExclusion(node: ClusterNode): string | null {
  const { exclusion, expectedAt } = node;
  if (!hasProcess(node)) return null;
  if (exclusion !== undefined) return EXCLUDED_NODE_DESCRIPTIONS[exclusion];
  return expectedAt === undefined ? null : formatUnexpectedAddress(expectedAt);
}

/** Returns true if a node was started with a known bug. A user's edit may be harmless. */
export function hasDeliberateBug({ bug }: ClusterNode): boolean {
  return bug !== undefined && bug !== EDITED;
}

/** Returns the bug that all nodes share because the cluster lacks a rule of Raft, if there is one. */
export function sharedBugOf({ nodes }: ClusterView): string | undefined {
  return nodes.every(hasDeliberateBug) ? nodes[0]?.bug : undefined;
}

function hasOwnBug(node: ClusterNode, view: ClusterView | undefined): boolean {
  return hasDeliberateBug(node) && (view === undefined || sharedBugOf(view) === undefined);
}

/**
 * Returns a node's short status label, such as "follower", "candidate" or "crashed". It omits a bug
 * that all nodes of `view` share.
 */
export function formatNodeStatus(node: ClusterNode, view?: ClusterView): string {
  return hasOwnBug(node, view)
    ? `${baseStatusOf(node, view)}, has a bug`
    : baseStatusOf(node, view);
}

/** A node without a configuration calls itself a learner, even if no cluster has added it. */
function isUnlistedEmptyNode(node: ClusterNode, view: ClusterView | undefined): boolean {
  const isListed = view?.nodes.some(({ configuration }) =>
    configuration.learners.includes(node.nodeId),
  );
  return node.role === "learner" && node.term === 0 && hasNoData(node) && isListed !== true;
}

function baseStatusOf(node: ClusterNode, view: ClusterView | undefined): string {
  switch (node.health) {
    case "crashed":
      if (isAttached(node) && node.cause !== "SIGKILL") return "exited";
      if (node.cause === "halted") return "halted";
      if (isDiskErrorExit(node)) return "crashed (disk error)";
      return SIGNALS[node.cause] ?? (node.cause === "" ? "crashed" : `crashed (${node.cause})`);
    case "stopped":
      return "stopped";
    case "starting":
      return "starting";
    case "silent":
      return "no answer";
    case "paused":
      return `${isExcluded(node) ? "excluded" : node.role}, paused`;
    case "running":
      if (isExcluded(node)) {
        return node.exclusion === "forgotten" ? "excluded: data lost" : "excluded";
      }
      if (!node.known && node.term === 0) return "starting";
      return [
        isUnlistedEmptyNode(node, view) ? "no data" : node.role,
        ...injectedFaultLabels(node),
      ].join(", ");
  }
}

function injectedFaultLabels(node: ClusterNode): readonly string[] {
  return activeHostFaults(node).map((fault) => fault.label(fault.fromFields(node)));
}

/** A node that has reported nothing has only a default role, so the configuration decides. */
function formatRole(node: ClusterNode, view: ClusterView | undefined): string {
  if (isUnlistedEmptyNode(node, view)) return "no data";
  if (node.known || node.term > 0) return displayedRoleOf(node);
  const learners = (view && mostUpToDateNode(view)?.configuration.learners) ?? [];
  if (learners.includes(node.nodeId)) return "learner";
  return node.health === "silent" ? "role unknown" : displayedRoleOf(node);
}

/**
 * Returns a node's accessible name for screen readers, such as "Node 1, leader, term 3, running".
 */
export function nodeLabel(node: ClusterNode, view?: ClusterView): string {
  const { nodeId, term, health } = node;
  const status = formatExclusion(node) ?? formatRole(node, view);
  const buggy = hasOwnBug(node, view) ? ["started with a bug"] : [];
  const faults = [...buggy, ...injectedFaultLabels(node)];
  const terms = hasObservedTerm(node) ? [`term ${term}`] : [];
  return [`Node ${nodeId}`, status, ...terms, health, ...faults].join(", ");
}

/** Removes etcd's prefixes from an error, and replaces etcd's wording where it names no cause. */
export function stripEtcdPrefix(text: string): string {
  return text
    .replace(/^etcdserver: (?:mvcc: )?/, "")
    .replace(/^database space exceeded$/, "the disks are full, or the store has reached its quota")
    .replace(/^(?:database space exceeded|re-configuration failed due to .*? members): /, "");
}

/** Formats the label of a value, so that an empty one is visible and differs from two quotes. */
export function formatValueLabel(label: string): string {
  if (label === "") return '""';
  return label === '""' ? String.raw`\"\"` : label;
}

/** Formats the speed of cluster time, such as "real time" or "0.05×". */
export function speedText(speed: number): string {
  if (speed >= 0.995) return "real time";
  return `${Number(speed.toPrecision(2))}×`;
}

export { formatDuration };

/** Formats how long a viewer waits for some cluster time, as " (3.1 s at 0.05×)", in slow motion. */
export function formatWait(clusterMs: number, speed = 1): string {
  return speed === 1 ? "" : ` (${formatDuration(clusterMs / speed)} at ${speedText(speed)})`;
}

/**
 * Formats a time on the viewer's clock in cluster time, such as "155 ms (3.1 s at 0.05×)".
 * @param speed the speed throughout, or undefined if it is unknown, changed or was zero.
 */
export function formatElapsed(elapsedMs: number, speed: number | undefined): string {
  if (speed === undefined) return `${formatDuration(elapsedMs)} on your clock`;
  return formatDuration(elapsedMs * speed) + formatWait(elapsedMs * speed, speed);
}

export function capitalized(text: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
}

/** Formats a list of nodes, such as "node 3" or "nodes 1, 2 and 3". */
export function formatNodes(nodeIds: readonly NodeId[]): string {
  return `${agree(nodeIds.length, "node")} ${formatList(nodeIds)}`;
}

/** Formats nodes as the subject of a sentence, in ascending order, such as "Nodes 1 and 3". */
export function formatSubject(nodeIds: readonly NodeId[]): string {
  return capitalized(formatNodes(nodeIds.toSorted((a, b) => a - b)));
}

export function formatEntryCount(count: number): string {
  return pluralize(count, "entry", "entries");
}

function formatCounted(noun: string, nodeIds: readonly NodeId[]): string {
  return `${agree(nodeIds.length, noun)} ${nodeIds.join(", ")}`;
}

/**
 * Formats a configuration, such as "voters 1, 2, 3; learner 4" or, in joint consensus, "voters 1, 4,
 * 5, jointly with 1, 2, 3".
 */
export function formatMembers({ voters, votersOutgoing, learners }: Configuration): string {
  const jointly = votersOutgoing.length === 0 ? "" : `, jointly with ${votersOutgoing.join(", ")}`;
  const learning = learners.length === 0 ? "" : `; ${formatCounted("learner", learners)}`;
  return `${formatCounted("voter", voters)}${jointly}${learning}`;
}

/**
 * Formats how many voters have an entry on disk, such as "3 of 5" or, in joint consensus, "2 of 3,
 * and 3 of 5".
 */
export function formatReplicaCount(view: ClusterView, index: LogIndex, term: Term): string {
  return formatVoterCounts(nodesStoringEntry(view, index, term), voterSetsAt(view, index));
}

/**
 * Like `formatReplicaCount`, for an entry that is known to be committed. Returns null while the
 * view shows less than a quorum, which only means that reports are still on their way.
 */
export function formatCommittedCount(
  view: ClusterView,
  index: LogIndex,
  term: Term,
): string | null {
  const [holders, voterSets] = [nodesStoringEntry(view, index, term), voterSetsAt(view, index)];
  const isQuorum = voterSets.every((voters) => isMajority(holders, voters));
  return isQuorum ? formatVoterCounts(holders, voterSets) : null;
}

/** Formats how many of each set of voters are in `holders`. Empty sets are skipped. */
export function formatVoterCounts(
  holders: readonly NodeId[],
  voterSets: readonly (readonly NodeId[])[],
): string {
  return voterSets
    .filter((voters) => voters.length > 0)
    .map((voters) => `${countIn(holders, voters)} of ${voters.length}`)
    .join(", and ");
}

function countIn(holders: readonly NodeId[], voters: readonly NodeId[]): number {
  return voters.filter((nodeId) => holders.includes(nodeId)).length;
}
