/** Names the fault behind an observation, and the reasons to doubt an outage's start or end. */
import type { NodeId } from "@raftarium/raft";
import { activeHostFaults } from "../host-faults/generic.ts";
import type { Observation } from "../observation.ts";
import { partitionGroups, reachesMajority } from "../reachability.ts";
import { siteOf } from "../settings/sites.ts";
import { isAttached, linksByKey, nodeById, type ClusterView } from "../view.ts";
import { conditionsKey, listFaultyLinks, type FailoverConditions } from "./conditions.ts";
import type { Incident, Uncertainty } from "./events.ts";

/** Returns the fault that an observation reports. A repair or a repeated report is none. */
export function detectFault(
  { nodeId, body }: Observation,
  before: FailoverConditions,
  view: ClusterView,
  leaderId: NodeId,
): Incident | null {
  const node = nodeById(view, nodeId);
  switch (body.kind) {
    case "health-changed": {
      const { health } = body;
      const wasUp = before.nodes.some((each) => each.nodeId === nodeId && !each.isDown);
      if (!wasUp || health === "running" || health === "starting") return null;
      return withSite({ kind: health, nodeId }, view, (members) =>
        members.every((member) => nodeById(view, member)?.health === health),
      );
    }
    case "links-changed":
      return detectLinkFault(before, view, leaderId);
    case "disk-changed":
    case "clock-changed": {
      const fault = node && activeHostFaults(node).find(({ kind }) => body.kind.startsWith(kind));
      return fault === undefined ? null : { kind: fault.kind, nodeId };
    }
    case "transfer-changed":
      return body.phase === "started" ? { kind: "transfer", nodeId } : null;
    default:
      return null;
  }
}

function detectLinkFault(
  before: FailoverConditions,
  view: ClusterView,
  leaderId: NodeId,
): Incident | null {
  const known = new Set(before.links.map((link) => conditionsKey({ links: [link] })));
  const links = listFaultyLinks(view);
  const isRepair =
    links.filter(({ cut }) => cut).length < before.links.filter(({ cut }) => cut).length;
  const leader = nodeById(view, leaderId);
  if (leader === undefined || links.every((link) => known.has(conditionsKey({ links: [link] }))))
    return null;
  const allIds = view.nodes.map(({ nodeId }) => nodeId);
  const groups = partitionGroups(allIds, view.links);
  if (leader.health === "running" && !reachesMajority(view, leader))
    return cutOff(
      { nodeId: leaderId },
      groups.find((group) => group.includes(leaderId))!,
      view,
    );
  if (isRepair) return null;
  const earlier = new Set(partitionGroups(allIds, linksByKey(before.links)).map(String));
  const side = groups.find(
    (group) => group.length < allIds.length / 2 && !earlier.has(String(group)),
  );
  if (side === undefined) return { kind: "links", nodeId: 0 };
  return cutOff({ nodeId: side[0]!, ...(side.length > 1 && { nodeIds: side }) }, side, view);
}

function cutOff(
  subject: Omit<Incident, "kind">,
  side: readonly NodeId[],
  view: ClusterView,
): Incident {
  return withSite(
    { kind: "cut-off", ...subject },
    view,
    (members) => members.length === side.length && members.every((id) => side.includes(id)),
  );
}

function withSite(
  incident: Incident,
  view: ClusterView,
  areAffected: (members: readonly NodeId[]) => boolean,
): Incident {
  const site = siteOf(view, incident.nodeId);
  const isWholeSite = site !== undefined && site.nodeIds.length > 1 && areAffected(site.nodeIds);
  return isWholeSite ? { ...incident, site } : incident;
}

/** Returns the cause of an outage that began without a fault. */
export function inferCause({ body }: Observation, leaderId: NodeId): Incident {
  const isMembership =
    body.kind === "role-changed"
      ? body.why?.kind === "removed" || body.why?.kind === "lost-vote"
      : ["configuration-changed", "node-removed", "excluded"].includes(body.kind);
  return { kind: isMembership ? "membership" : "deposed", nodeId: leaderId };
}

/** Returns the reason why an outage may not have begun or ended at this observation's time. */
export function doubtBoundary({ body }: Observation, { nodes }: ClusterView): Uncertainty | null {
  if (nodes.some(isAttached)) return "attached";
  return body.kind === "node-view" ? "unobserved" : null;
}

/** Loss, delay and overload hold up writes for an unknown time before they cost a leader its role. */
export function doubtCause(
  { body }: Observation,
  cause: Incident,
  { links, nodes }: FailoverConditions,
): Uncertainty | null {
  const isDegraded =
    (body.kind === "role-changed" && body.why?.kind === "heard-no-majority") ||
    links.some(({ cut }) => !cut) ||
    nodes.some(({ disk }) => disk.delayMs > 0);
  return cause.kind === "silent" || (cause.kind === "deposed" && isDegraded) ? "gradual" : null;
}
