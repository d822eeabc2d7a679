/** Tracks the current fault of each link in a cluster. */
import type { SitePlacement } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import type { LinkView, LinkFault } from "./link.ts";
import { NO_LINK_FAULT, isFaulty, validateLink, validatePartition, withCut } from "./link.ts";

export type LinkTable = ReturnType<typeof createLinkTable>;

/**
 * Creates an empty link table.
 * @param nodeIds returns the current members. It is called on every use, because membership
 *   changes.
 * @param placement returns the current sites, if there are any.
 */
export function createLinkTable(
  nodeIds: () => Iterable<NodeId>,
  placement: () => SitePlacement | undefined = () => undefined,
) {
  let faulty: readonly {
    readonly source: NodeId;
    readonly target: NodeId;
    readonly fault: LinkFault;
  }[] = [];
  /** The fault of a new node's links. Removals leave it alone, because a wipe begins with one. */
  let inherited = NO_LINK_FAULT;
  /** For each site, true if it is cut off from all other nodes. Removals leave this alone too. */
  let cutOffSites: readonly boolean[] = [];

  /**
   * Returns the fault of the link from `source` to `target`, or NO_LINK_FAULT if the link is
   * healthy.
   */
  const of = (source: NodeId, target: NodeId): LinkFault =>
    faulty.find((link) => link.source === source && link.target === target)?.fault ?? NO_LINK_FAULT;

  const peersOf = (nodeId: NodeId): NodeId[] => [...nodeIds()].filter((id) => id !== nodeId);

  function put({ source, target, ...fault }: LinkView): void {
    const others = faulty.filter((link) => link.source !== source || link.target !== target);
    faulty = isFaulty(fault) ? [...others, { source, target, fault }] : others;
  }

  /**
   * Sets several links atomically. If any link is invalid, throws FaultError and changes nothing.
   */
  function setAll(links: readonly LinkView[]): void {
    for (const link of links) validateLink(link, nodeIds());
    links.forEach(put);
    inherited = sharedFault();
    findCutOffSites();
  }

  function findCutOffSites(): void {
    cutOffSites = (placement()?.groups ?? []).map(({ nodeIds: inside }, index) => {
      const border = [...nodeIds()]
        .filter((peerId) => !inside.includes(peerId))
        .flatMap((peerId) => inside.flatMap((id) => [of(id, peerId), of(peerId, id)]));
      // A site has no links while its only node is being replaced.
      return border.length === 0
        ? cutOffSites[index] === true
        : border.every(({ cut, messageKinds }) => cut && messageKinds.length === 0);
    });
  }

  /** Returns the delay, jitter, loss and duplicates that every link has at least. */
  function sharedFault(): LinkFault {
    const faults = [...nodeIds()].flatMap((id) => peersOf(id).map((peerId) => of(id, peerId)));
    const kinds = new Set(faults.map(({ messageKinds }) => messageKinds.toSorted().join()));
    if (kinds.size !== 1) return NO_LINK_FAULT;
    return faults.reduce((shared, fault) => ({
      cut: false,
      delayMs: Math.min(shared.delayMs, fault.delayMs),
      jitterMs: Math.min(shared.jitterMs, fault.jitterMs),
      dropRate: Math.min(shared.dropRate, fault.dropRate),
      duplicateRate: Math.min(shared.duplicateRate, fault.duplicateRate),
      messageKinds: shared.messageKinds,
    }));
  }

  return {
    of,
    /** Replaces the fault of one link. Throws FaultError if the link is invalid. */
    set: (link: LinkView): void => setAll([link]),
    setAll,
    /**
     * Cuts all links between different groups in both directions, and reconnects the links within
     * each group. All links keep their other faults. Nodes that are in no group are isolated.
     * Throws FaultError if the groups are invalid.
     */
    partition(groups: readonly (readonly NodeId[])[]): void {
      validatePartition(groups, nodeIds());
      for (const source of nodeIds()) {
        const group = groups.find((each) => each.includes(source)) ?? [];
        for (const target of peersOf(source))
          put({ source, target, ...withCut(of(source, target), !group.includes(target)) });
      }
      findCutOffSites();
    },
    /** Must be called after the user has chosen other sites. */
    sitesChanged: findCutOffSites,
    /**
     * Gives a new node's links the fault that all links shared when they were last set, and cuts
     * them if its site was cut off then. The node must have its site already.
     */
    join(nodeId: NodeId): void {
      const cutOffSite = placement()?.groups.find(
        (site, index) => cutOffSites[index] === true && site.nodeIds.includes(nodeId),
      );
      for (const peerId of peersOf(nodeId)) {
        const cut = cutOffSite?.nodeIds.includes(peerId) === false;
        const fault = withCut(inherited, cut);
        put({ ...fault, source: nodeId, target: peerId });
        put({ ...fault, source: peerId, target: nodeId });
      }
    },
    /** Removes all link faults. */
    heal(): void {
      faulty = [];
      cutOffSites = [];
      inherited = NO_LINK_FAULT;
    },
    /** Removes the faults of links to or from nodes that are no longer members. */
    prune(): void {
      const ids = new Set(nodeIds());
      faulty = faulty.filter(({ source, target }) => ids.has(source) && ids.has(target));
    },
    /** Returns the faulty links, sorted by source and then by target. */
    links: (): LinkView[] =>
      faulty
        .map(({ source, target, fault }) => ({ source, target, ...fault }))
        .toSorted((a, b) => a.source - b.source || a.target - b.target),
  };
}
