/** Lists the usual layouts of sites, validates a placement, and keeps it as members change. */
import {
  SITE_NAMES,
  hasProcess,
  type BodyOf,
  type ClusterNode,
  type SitePlacement,
} from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import type { ActionOf, ClusterAction } from "./action.ts";
import { throwFaultError } from "./fault-error.ts";
import { validateNodeId } from "./link.ts";

/** The number of nodes in each site. */
export type SiteLayout = readonly number[];

export const DEFAULT_ROUND_TRIP_MS = 80;
/**
 * The round trips that the web UI offers, from availability zones to continents. Longer ones need
 * longer election timeouts.
 */
export const ROUND_TRIPS_MS: readonly number[] = [2, 30, DEFAULT_ROUND_TRIP_MS, 150];
const ROUND_TRIP_MS = { min: 2, max: 10_000 } as const;

/** Puts all nodes back into one site. */
export const ONE_SITE: ActionOf<"sites"> = { kind: "sites", groups: [], roundTripMs: 0 };

function split(nodeCount: number, length: number): SiteLayout {
  return Array.from({ length }, (_, index) => Math.ceil((nodeCount - index) / length));
}

/** Returns the even splits over two and three sites, and two equal sites with a tiebreaker. */
export function siteLayoutsOf(nodeCount: number): readonly SiteLayout[] {
  if (nodeCount < 3) return [];
  // Up to five nodes, the even split over three sites already has a tiebreaker.
  const withTiebreaker =
    nodeCount > 5 && nodeCount % 2 === 1 ? [[...split(nodeCount - 1, 2), 1]] : [];
  return [split(nodeCount, 2), split(nodeCount, 3), ...withTiebreaker];
}

/** Returns the actions that crash a site's running and paused nodes. */
export function crashActions(nodes: readonly ClusterNode[]): readonly ClusterAction[] {
  return nodes.filter(hasProcess).map(({ nodeId }) => ({ kind: "crash", nodeId }));
}

/** Returns the actions that restart a site's nodes that are down. */
export function restartActions(nodes: readonly ClusterNode[]): readonly ClusterAction[] {
  return nodes
    .filter((node) => !hasProcess(node))
    .map(({ nodeId }) => ({ kind: "restart", nodeId }));
}

/** Returns the action that fills the sites of `layout` with the nodes in the given order. */
export function sitesAction(
  nodeIds: readonly NodeId[],
  layout: SiteLayout,
  roundTripMs: number,
): ActionOf<"sites"> {
  const left = [...nodeIds];
  return { kind: "sites", groups: layout.map((size) => left.splice(0, size)), roundTripMs };
}

/** Throws FaultError unless there are no groups, or each node is in exactly one. */
export function validateSites(
  { groups, roundTripMs }: ActionOf<"sites">,
  nodeIds: readonly NodeId[],
): void {
  const operation = "place the nodes in sites";
  if (groups.length === 0) return;
  if (groups.length > SITE_NAMES.length)
    throwFaultError(operation, `at most ${SITE_NAMES.length} sites`, groups.length);
  const placed = groups.flat();
  for (const nodeId of placed) validateNodeId(operation, nodeId, nodeIds);
  for (const nodeId of nodeIds) {
    const count = placed.filter((each) => each === nodeId).length;
    if (count !== 1)
      throwFaultError(operation, "each node in one site", `node ${nodeId} in ${count} places`);
  }
  const { min, max } = ROUND_TRIP_MS;
  if (groups.length > 1 && !(roundTripMs >= min && roundTripMs <= max))
    throwFaultError(operation, `round_trip_ms from ${min} to ${max}`, roundTripMs);
}

/** Tracks the site of each node. */
export class SiteTable {
  readonly #onChange: (change: BodyOf<"sites-changed">) => void;
  #placement: SitePlacement | undefined;
  /** The indexes of the sites that removed nodes have left, oldest first. */
  #vacancies: number[] = [];

  constructor(onChange: (change: BodyOf<"sites-changed">) => void) {
    this.#onChange = onChange;
  }

  /** The current placement, or undefined if all nodes are in one site. */
  get placement(): SitePlacement | undefined {
    return this.#placement;
  }

  /** Applies an action that `validateSites` has accepted. */
  set({ groups, roundTripMs }: ActionOf<"sites">): void {
    const sorted = groups.map((nodeIds) => ({ nodeIds: nodeIds.toSorted((a, b) => a - b) }));
    this.#vacancies = [];
    this.replace(groups.length < 2 ? undefined : { groups: sorted, roundTripMs });
  }

  replace(sites: SitePlacement | undefined): void {
    if (sites === this.#placement) return;
    this.#placement = sites;
    this.#onChange({ kind: "sites-changed", ...(sites && { sites }) });
  }

  /**
   * Gives a new node the place of the last removed one, so that a wiped node's successor stays in
   * its site. Without a vacancy, the node joins the smallest site.
   */
  join(nodeId: NodeId): void {
    const sizes = this.#placement?.groups.map(({ nodeIds }) => nodeIds.length) ?? [];
    const index = this.#vacancies.pop() ?? sizes.indexOf(Math.min(...sizes));
    this.#update(index, (nodeIds) => [...nodeIds, nodeId]);
  }

  forget(nodeId: NodeId): void {
    const index =
      this.#placement?.groups.findIndex(({ nodeIds }) => nodeIds.includes(nodeId)) ?? -1;
    if (index >= 0) this.#vacancies.push(index);
    this.#update(index, (nodeIds) => nodeIds.filter((each) => each !== nodeId));
  }

  #update(index: number, change: (nodeIds: readonly NodeId[]) => readonly NodeId[]): void {
    const sites = this.#placement;
    const group = sites?.groups[index];
    if (sites === undefined || group === undefined) return;
    this.replace({
      ...sites,
      groups: sites.groups.with(index, { nodeIds: change(group.nodeIds) }),
    });
  }
}
