/** Describes the settings and faults on which the duration of a failover depends. */
import type { NodeId } from "@raftarium/raft";
import type { HostFaults } from "../host-faults/descriptors.ts";
import { pickHostFaults } from "../host-faults/generic.ts";
import type { LinkView, RaftTiming, SitePlacement } from "../observation.ts";
import { DEFAULT_TIMING, SLOW_MOTION_DELAY_MS, electionRulesOf } from "../settings/timing.ts";
import { isSimulated, type ClusterView } from "../view.ts";

export interface FailoverConditions {
  readonly nodes: readonly (HostFaults & { readonly nodeId: NodeId; readonly isDown: boolean })[];
  readonly timing: RaftTiming;
  readonly sites: SitePlacement | null;
  /** The links that have a fault. */
  readonly links: readonly LinkView[];
  /** The approximate delay that makes each hop visible. Sites replace it. */
  readonly hopMs: number;
  readonly hasLoad: boolean;
}

export function listFaultyLinks({ links }: ClusterView): readonly LinkView[] {
  return [...links.values()]
    .filter(
      ({ cut, delayMs, jitterMs, dropRate, duplicateRate }) =>
        cut || delayMs + jitterMs + dropRate + duplicateRate > 0,
    )
    .toSorted((a, b) => a.source - b.source || a.target - b.target);
}

/** @param hasSimulatedLinks true if links have their delay at every speed, and not only in slow motion. */
export function readConditions(
  view: ClusterView,
  hasSimulatedLinks = isSimulated(view),
): FailoverConditions {
  const { sites = null, speed, extraDelayMs = 0, timing = DEFAULT_TIMING } = view;
  const slowMotionMs = hasSimulatedLinks || speed < 1 ? SLOW_MOTION_DELAY_MS : 0;
  return {
    nodes: view.nodes.map((node) => ({
      nodeId: node.nodeId,
      isDown: node.health !== "running",
      ...pickHostFaults(node),
    })),
    timing: { ...timing, ...electionRulesOf(view) },
    sites,
    links: listFaultyLinks(view),
    hopMs: sites === null ? slowMotionMs + extraDelayMs : 0,
    hasLoad: (view.load?.requestsPerSecond ?? 0) > 0,
  };
}

/** Returns a short text that is equal for equal conditions, whatever the order of their fields. */
export function conditionsKey(conditions: Partial<FailoverConditions>): string {
  return JSON.stringify(conditions, (_name, value: unknown) => {
    if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
    return Object.entries(value)
      .filter(([, field]) => field !== undefined)
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([, field]): unknown => field);
  });
}
