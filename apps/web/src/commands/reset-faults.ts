/** Derives the actions that undo injected faults, for one category or for all of them. */
import { hostFaultAction, NO_LINK_FAULT, isFaulty, type ClusterAction } from "@raftarium/faults";
import {
  activeHostFaults,
  configuredTimingOf,
  hasSameTimeouts,
  timingOf,
  type ClusterNode,
  type ClusterView,
} from "@raftarium/observer";

export type FaultCategory = "network" | "hosts" | "timing" | "load";

export function hasDiskFault({ disk }: ClusterNode): boolean {
  return disk.delayMs > 0 || disk.fail || disk.full;
}

/** Returns the action that ends every cut and every total loss, and keeps the other link faults. */
export function reconnectAction(view: ClusterView): ClusterAction {
  const links = [...view.links.values()]
    .filter(({ cut, dropRate }) => cut || dropRate === 1)
    .map((link) => ({ ...link, cut: false, dropRate: link.dropRate === 1 ? 0 : link.dropRate }));
  return { kind: "links", links };
}

/** Returns the actions that reset one category, or an empty list if it has no faults. */
export function resetActions(category: FaultCategory, view: ClusterView): readonly ClusterAction[] {
  switch (category) {
    case "network": {
      const faulty = [...view.links.values()].filter(isFaulty);
      if (faulty.length === 0) return [];
      // The action `heal` would also end the faults of clients.
      return view.clients?.some(({ fault }) => fault !== undefined) === true
        ? [{ kind: "links", links: faulty.map((link) => ({ ...link, ...NO_LINK_FAULT })) }]
        : [{ kind: "heal" }];
    }
    case "hosts":
      return view.nodes.flatMap((node) =>
        activeHostFaults(node).map((fault) => hostFaultAction(fault, node.nodeId)),
      );
    case "timing": {
      const configured = configuredTimingOf(view);
      if (hasSameTimeouts(timingOf(view), configured)) return [];
      // The rules of elections are no fault, so they stay.
      const { entriesPerAppendMax: _entries, ...timing } = timingOf(view);
      const { preVote: _preVote, checkQuorum: _checkQuorum, ...timeouts } = configured;
      return [{ kind: "timing", timing: { ...timing, ...timeouts } }];
    }
    case "load": {
      const { requestsPerSecond = 0 } = view.load ?? {};
      return requestsPerSecond === 0 ? [] : [{ kind: "load", requestsPerSecond: 0 }];
    }
  }
}

/** Returns the action that resumes or restarts a node, or null if the node needs neither. */
export function resumeOrRestartAction({ nodeId, health }: ClusterNode): ClusterAction | null {
  if (health === "paused") return { kind: "resume", nodeId };
  return health === "crashed" || health === "stopped" ? { kind: "restart", nodeId } : null;
}

const FAULT_CATEGORIES: readonly FaultCategory[] = ["network", "hosts", "timing", "load"];

/** Returns the actions that reset links, hosts, timeouts and load. */
export function resetSettingsActions(view: ClusterView): readonly ClusterAction[] {
  return FAULT_CATEGORIES.flatMap((category) => resetActions(category, view));
}

/** Returns the actions that restore everything: settings, clients, and then nodes that are down. */
export function resetAllActions(view: ClusterView): readonly ClusterAction[] {
  const clients = (view.clients ?? [])
    .filter(({ fault }) => fault !== undefined)
    .map(({ id }): ClusterAction => ({ kind: "client-fault", clientId: id, fault: "restore" }));
  return [
    ...resetSettingsActions(view),
    ...clients,
    ...view.nodes.flatMap((node) => resumeOrRestartAction(node) ?? []),
  ];
}
