/** Builds the list of actions for a site, with a reason for each one that is disabled. */
import { crashActions, cutBetween, restartActions, type ClusterAction } from "@raftarium/faults";
import {
  canRoundTrip,
  leaderOf,
  type ClusterNode,
  type ClusterView,
  type LinkView,
  type Site,
} from "@raftarium/observer";
import { isSiteCutOff } from "@raftarium/scene";
import type { MenuItem } from "../ui/menu.tsx";

export interface SiteAction extends MenuItem {
  readonly reason: string | null;
  readonly actions: readonly ClusterAction[];
}

/** Returns an item that is disabled for `reason` if it has no actions. */
function item(
  name: string,
  hint: string,
  actions: readonly ClusterAction[],
  reason: string,
): SiteAction {
  return { name, hint, actions, reason: actions.length === 0 ? reason : null };
}

function moveLeader(view: ClusterView, nodes: readonly ClusterNode[]): SiteAction {
  const name = "Move the leader here";
  const leader = leaderOf(view);
  if (leader === undefined) return item(name, "", [], "there is no leader");
  if (nodes.includes(leader)) return item(name, "", [], "the leader is already here");
  const transfers = nodes
    .filter(({ nodeId }) => leader.configuration.voters.includes(nodeId))
    .filter(({ nodeId }) => canRoundTrip(view, leader.nodeId, nodeId, "append"))
    .toSorted((a, b) => b.commitIndex - a.commitIndex)
    .map(({ nodeId }): ClusterAction => ({ kind: "transfer-leadership", nodeId }));
  return item(name, "", transfers.slice(0, 1), "the leader reaches no voter here");
}

function setLinks(links: readonly LinkView[]): readonly ClusterAction[] {
  return links.length === 0 ? [] : [{ kind: "links", links }];
}

export function siteActionsOf(view: ClusterView, site: Site): readonly SiteAction[] {
  const isHere = (nodeId: number): boolean => site.nodeIds.includes(nodeId);
  const nodes = view.nodes.filter(({ nodeId }) => isHere(nodeId));
  const cuts = view.nodes
    .filter(({ nodeId }) => !isHere(nodeId))
    .flatMap((other) => nodes.flatMap(({ nodeId }) => cutBetween(view, nodeId, other.nodeId)));
  const repairs = [...view.links.values()]
    .filter(({ cut, source, target }) => cut && isHere(source) !== isHere(target))
    .map((link) => ({ ...link, cut: false }));
  return [
    item("Crash site", "kills its processes", crashActions(nodes), "its nodes are down"),
    item("Restart site", "", restartActions(nodes), "none of its nodes is down"),
    item(
      "Cut off site",
      "its nodes keep running",
      isSiteCutOff(view, site) ? [] : setLinks(cuts),
      "it reaches no other site",
    ),
    item("Reconnect site", "", setLinks(repairs), "no link to another site is cut"),
    moveLeader(view, nodes),
  ];
}
