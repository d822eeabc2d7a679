/**
 * Tells a node that it was removed while it was unreachable. No leader contacts such a node any
 * more, so the other nodes report the removal in response to its vote requests. The same applies to
 * old members that reappear with their disks after a disaster recovery.
 */
import { configurationAt } from "./configurations.ts";
import type { Core } from "./core.ts";
import { clusterIdOf, exclude, senderTo } from "./identity.ts";
import { isMember } from "./quorum.ts";
import type { Message, NodeId, Sender } from "./types.ts";
import { isRetiredId } from "./used-ids.ts";

/**
 * Handles a removal notice, or a message from a removed node. Returns true if the message needs no
 * further handling.
 */
export function handleRemoval(
  core: Core,
  from: NodeId,
  sender: Sender | undefined,
  message: Message,
): boolean {
  if (core.exclusion !== null) return false;
  if (message.type === "request-vote-response" && message.removed === true) {
    if (sender !== undefined) handleRemovalNotice(core, from, sender);
    return true;
  }
  const leads = message.type === "append-entries" || message.type === "install-snapshot";
  if (!(leads || message.type === "request-vote") || !wasRemoved(core, from)) return false;
  const { clusterId } = senderTo(core, from);
  const { clusterId: senderClusterId, targetDirectoryId } = sender ?? { clusterId: 0 };
  const isSameCluster = clusterId !== 0 && senderClusterId === clusterId;
  // Accept messages from a leader that has removed itself: it keeps leading until the removal is
  // committed, so its last entries may still count. Before directory ids are registered, the sender
  // is assumed to be in this cluster.
  if (leads && (isSameCluster || clusterId === 0)) return false;
  // A node id is meaningful only within its cluster, so check that the sender belonged to this one:
  // it must have the same cluster id or know this node's directory id.
  const knowsOwnDirectory =
    Boolean(targetDirectoryId) && targetDirectoryId === core.options.directoryId;
  if (isSameCluster || knowsOwnDirectory) {
    const preVote = message.type !== "request-vote" || message.preVote;
    const { term } = core;
    const type = "request-vote-response";
    core.sendWhenDurable(from, { type, term, preVote, voteGranted: false, removed: true });
    return true;
  }
  // After disaster recovery, ignore a leader of the old cluster if that cluster had not registered
  // its directory ids yet.
  return leads && clusterId !== 0 && senderClusterId === 0;
}

/**
 * Returns true if the node's removal is committed. Ids are never reused, so this is false for every
 * current or future member.
 */
function wasRemoved(core: Core, nodeId: NodeId): boolean {
  if (isMember(core.configuration, nodeId)) return false;
  const { configuration, configurationIndex } = configurationAt(core, core.commitIndex);
  // The initial configuration comes from a file and was never committed, so it cannot prove a
  // removal.
  return configurationIndex > 0 && isRetiredId(configuration, nodeId);
}

function handleRemovalNotice(core: Core, from: NodeId, { directoryId, clusterId }: Sender): void {
  const expected = senderTo(core, from).targetDirectoryId;
  if (expected !== 0 && expected !== directoryId) return;
  // The sender counts as belonging to a different cluster only if both cluster ids are known.
  const ownClusterId = clusterIdOf(core);
  const isOther = ownClusterId !== 0 && clusterId !== 0 && clusterId !== ownClusterId;
  exclude(core, isOther ? "superseded" : "removed");
}
