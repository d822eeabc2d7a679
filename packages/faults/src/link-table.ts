/** Tracks the current fault of each link in a cluster. */
import type { NodeId } from "@raftarium/raft";
import type { LinkView, LinkFault } from "./link.ts";
import { CUT, NO_LINK_FAULT, isFaulty, validateLink, validatePartition } from "./link.ts";

export type LinkTable = ReturnType<typeof createLinkTable>;

/**
 * Creates an empty link table.
 * @param nodeIds returns the current members. It is called on every use, because membership
 *   changes.
 */
export function createLinkTable(nodeIds: () => Iterable<NodeId>) {
  let faulty: readonly {
    readonly source: NodeId;
    readonly target: NodeId;
    readonly fault: LinkFault;
  }[] = [];

  /**
   * Returns the fault of the link from `source` to `target`, or NO_LINK_FAULT if the link is
   * healthy.
   */
  const of = (source: NodeId, target: NodeId): LinkFault =>
    faulty.find((link) => link.source === source && link.target === target)?.fault ?? NO_LINK_FAULT;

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
  }

  return {
    of,
    /** Replaces the fault of one link. Throws FaultError if the link is invalid. */
    set: (link: LinkView): void => setAll([link]),
    setAll,
    /**
     * Cuts all links between different groups in both directions, and reconnects the links within
     * each group, keeping their other faults. Nodes that are in no group are isolated. Throws
     * FaultError if the groups are invalid.
     */
    partition(groups: readonly (readonly NodeId[])[]): void {
      validatePartition(groups, nodeIds());
      const ids = [...nodeIds()];
      for (const source of ids) {
        const group = groups.find((each) => each.includes(source)) ?? [];
        for (const target of ids) {
          if (source === target) continue;
          const fault = group.includes(target) ? { ...of(source, target), cut: false } : CUT;
          put({ source, target, ...fault });
        }
      }
    },
    /** Removes all link faults. */
    heal(): void {
      faulty = [];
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
