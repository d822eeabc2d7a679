/**
 * The autopilot, which injects and repairs random faults while always leaving a healthy majority.
 */
import { CUT, NO_DISK_FAULT, type ClusterAction } from "@raftarium/faults";
import { leaderOf, votersOf, type ClusterNode, type ClusterView } from "@raftarium/observer";
import { cutLinksOf } from "../../stage/node-actions.ts";
import { hasDiskFault, reviving } from "../../commands/healing.ts";

/** A random number generator that returns values in [0, 1). */
export type Chance = () => number;

function pick<T>(chance: Chance, some: readonly T[]): T | undefined {
  return some[Math.floor(chance() * some.length)];
}

function isSound(node: ClusterNode, view: ClusterView): boolean {
  const isCut = cutLinksOf(view, node.nodeId).length > 0;
  return node.health === "running" && !hasDiskFault(node) && !isCut;
}

/** Returns the action that repairs a node, or null if it is healthy or only partitioned. */
function mending(node: ClusterNode): ClusterAction | null {
  const { nodeId } = node;
  const mended = { kind: "disk", nodeId, disk: NO_DISK_FAULT } as const;
  return reviving(node) ?? (hasDiskFault(node) ? mended : null);
}

/** Chooses the next fault or repair. The result is deterministic for a given view and RNG state. */
export function nextAction(view: ClusterView, chance: Chance): ClusterAction | null {
  const broken = view.nodes.filter((node) => !isSound(node, view));
  const voters = votersOf(view);
  const soundVoters = view.nodes.filter(
    (node) => voters.includes(node.nodeId) && isSound(node, view),
  );
  const mayBreak = (soundVoters.length - 1) * 2 > voters.length && leaderOf(view) !== undefined;
  if (broken.length > 0 && (!mayBreak || chance() < 0.5)) {
    const node = pick(chance, broken);
    return (node && mending(node)) ?? { kind: "heal" };
  }
  const victim = mayBreak ? pick(chance, soundVoters) : undefined;
  if (victim === undefined) return null;
  const { nodeId } = victim;
  const others = view.nodes.filter((node) => node !== victim).map((node) => node.nodeId);
  const oneWay = others.map((source) => ({ ...CUT, source, target: nodeId }));
  return (
    pick<ClusterAction>(chance, [
      { kind: "crash", nodeId },
      { kind: "crash", nodeId },
      { kind: "pause", nodeId },
      { kind: "partition", groups: [[nodeId], others] },
      { kind: "links", links: oneWay },
      { kind: "disk", nodeId, disk: { ...NO_DISK_FAULT, delayMs: 100 } },
    ]) ?? null
  );
}
