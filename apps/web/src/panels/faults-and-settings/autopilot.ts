/**
 * The autopilot, which injects and repairs random faults while always leaving a healthy majority.
 */
import { NO_DISK_FAULT, cutLink, type ClusterAction } from "@raftarium/faults";
import {
  leaderOf,
  votersOf,
  majorityOf,
  timingOf,
  type ClusterNode,
  type ClusterView,
} from "@raftarium/observer";
import { cutLinksOf, isolation } from "../../stage/node-actions.ts";
import {
  hasDiskFault,
  reconnectAction,
  resumeOrRestartAction,
} from "../../commands/reset-faults.ts";

/** A random number generator that returns values in [0, 1). */
export type Rng = () => number;

/** The shortest wall-clock pause between two actions, which lets the user see the effect of each. */
const PAUSE_MS_MIN = 4000;

/** Returns the wall-clock pause after an action. It leaves time for a timeout and an election. */
export function autopilotPauseMs(view: ClusterView): number {
  return Math.max(PAUSE_MS_MIN, (1.25 * timingOf(view).electionTimeoutMaxMs) / view.speed);
}

function pick<T>(rng: Rng, items: readonly T[]): T | undefined {
  return items[Math.floor(rng() * items.length)];
}

function isHealthy(node: ClusterNode, view: ClusterView): boolean {
  const isCut = cutLinksOf(view, node.nodeId).length > 0;
  return node.health === "running" && !hasDiskFault(node) && !isCut;
}

/** Returns the action that repairs a node, or null if it is healthy or only partitioned. */
function repairAction(node: ClusterNode): ClusterAction | null {
  const { nodeId } = node;
  const repairDisk = { kind: "disk", nodeId, disk: NO_DISK_FAULT } as const;
  return resumeOrRestartAction(node) ?? (hasDiskFault(node) ? repairDisk : null);
}

/** Chooses the next fault or repair. The result is deterministic for a given view and RNG state. */
export function nextAutopilotAction(view: ClusterView, rng: Rng): ClusterAction | null {
  const broken = view.nodes.filter((node) => !isHealthy(node, view));
  const voters = votersOf(view);
  const healthyVoters = view.nodes.filter(
    (node) => voters.includes(node.nodeId) && isHealthy(node, view),
  );
  const mayBreak = healthyVoters.length > majorityOf(voters) && leaderOf(view) !== undefined;
  if (broken.length > 0 && (!mayBreak || rng() < 0.5)) {
    const node = pick(rng, broken);
    return (node && repairAction(node)) ?? reconnectAction(view);
  }
  const victim = mayBreak ? pick(rng, healthyVoters) : undefined;
  if (victim === undefined) return null;
  const { nodeId } = victim;
  const others = view.nodes.filter((node) => node !== victim).map((node) => node.nodeId);
  const oneWay = others.map((source) => cutLink(view, source, nodeId));
  return (
    pick<ClusterAction>(rng, [
      { kind: "crash", nodeId },
      { kind: "crash", nodeId },
      { kind: "pause", nodeId },
      isolation(view, nodeId, others),
      { kind: "links", links: oneWay },
      { kind: "disk", nodeId, disk: { ...NO_DISK_FAULT, delayMs: 100 } },
    ]) ?? null
  );
}
