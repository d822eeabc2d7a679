/** Transfers leadership to the best successor before a node shuts down. */
import type { NodeApi, NodeId, PeerProgress, RaftStatus } from "@raftarium/node";
import type { ReplicaCoordinator } from "@raftarium/state-machine/replica";
import { waitFor, type Coroutine } from "@raftarium/client-core";
import { pollUntil, type EventLoop } from "./base/event-loop.ts";

/** The time allowed for the leadership transfer. After it, the node shuts down regardless. */
const TRANSFER_TIMEOUT_MS = 1500;
const POLL_MS = 5;

/**
 * Transfers leadership. Returns when this node is no longer the leader and the commands that it
 * has acknowledged are compared, or after `TRANSFER_TIMEOUT_MS`.
 */
export function* handOverLeadership(
  loop: EventLoop,
  node: Pick<NodeApi<never>, "status" | "transferLeadership">,
  coordinator?: ReplicaCoordinator | null,
): Coroutine {
  const startMs = loop.nowMs();
  const waitUntil = (condition: () => boolean, deadlineMs: number): Coroutine<boolean> =>
    waitFor((resolve) => pollUntil(loop, { intervalMs: POLL_MS, deadlineMs }, condition, resolve));
  // Only this process knows which of the commands that it has acknowledged are not yet verified.
  if (coordinator) yield* waitUntil(coordinator.settle(), startMs + TRANSFER_TIMEOUT_MS / 2);
  const successor = successorOf(node.status());
  const deadlineMs = startMs + TRANSFER_TIMEOUT_MS;
  if (successor !== undefined) {
    node.transferLeadership(successor);
    yield* waitUntil(() => node.status().role !== "leader", deadlineMs);
  }
  const { role, lastIndex } = node.status();
  if (!coordinator || role === "leader") return;
  // A former leader still acknowledges its last proposals, once the next leader commits them.
  if (successor !== undefined) {
    yield* waitUntil(() => node.status().appliedIndex >= lastIndex, deadlineMs);
  }
  yield* waitUntil(coordinator.settle(), deadlineMs);
}

/** Returns the best next leader, or undefined if this node does not lead or no voter is active. */
function successorOf({ role, progress, configuration, id }: RaftStatus): NodeId | undefined {
  if (role !== "leader") return undefined;
  return progress
    .filter(({ nodeId, recentlyActive }) => recentlyActive && configuration.voters.includes(nodeId))
    .filter(({ nodeId }) => nodeId !== id)
    .toSorted((a, b) => rank(b) - rank(a) || b.matchIndex - a.matchIndex)[0]?.nodeId;
}

/**
 * Ranks a peer as a target for leadership transfer: returns its priority, or -1 if it lags or its
 * disk is full. The caller breaks ties by the longest log.
 */
function rank({ state, priority, diskFull, gettingOn }: PeerProgress): number {
  const keepsUp = state === "replicate" && gettingOn !== false;
  return keepsUp && diskFull !== true ? priority : -1;
}
