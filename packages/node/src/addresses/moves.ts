/** Lets a leader write a member's new address to the log, as an ordinary membership change. */
import type { Effect, NodeId, Raft } from "@raftarium/raft";
import { classifyPeer, isForeign } from "../handshake/peer-class.ts";
import { hasHost } from "./endpoints.ts";
import type { Sender } from "./types.ts";

/** The request id of these changes. No caller waits for their outcome. */
const MOVE_REQUEST_ID = -1;

/** Returns true if a process's ids allow it to give a member a new address. */
export function mayClaimAddress(core: Raft, nodeId: NodeId, sender: Sender): boolean {
  const expected = core.senderTo(nodeId);
  if (expected.clusterId === 0 && sender.clusterId !== 0) {
    // The sender may know of a commit that this node has missed. An id that is not in this node's
    // log may be that of another cluster.
    const { identities } = core.activeConfiguration().configuration;
    if (sender.clusterId !== identities?.clusterId) return false;
  }
  return !isForeign(classifyPeer(expected, sender));
}

/**
 * Returns true if this node, as the leader, should change a member's address to the address of the
 * process that claims to be that member. The change is safe in any case. These conditions keep a
 * copy from displacing a running member, and keep the leader from starting a change that it could
 * not commit.
 */
export function mayMoveMember(core: Raft, nodeId: NodeId, sender: Sender): boolean {
  const { id, role, configuration, progress } = core.status();
  if (role !== "leader" || sender.address === undefined || !hasHost(sender.address)) return false;
  if (!mayClaimAddress(core, nodeId, sender)) return false;
  const isActive = (member: NodeId): boolean =>
    member === id || progress.some((peer) => peer.nodeId === member && peer.recentlyActive);
  // The process at the new address does not count toward the quorum, because it may first need a
  // snapshot.
  const { voters } = configuration;
  return !isActive(nodeId) && voters.filter(isActive).length * 2 > voters.length;
}

/**
 * Proposes a move and returns its effects. There are none if this node cannot change the membership
 * now; the member's next message then leads to another attempt.
 */
export function proposeMove(
  core: Raft,
  nodeId: NodeId,
  address: string,
  isSameNode: boolean,
): readonly Effect[] {
  const isPending =
    core.activeConfiguration().configurationIndex >
    core.committedConfiguration().configurationIndex;
  if (isPending || core.basicStatus().role !== "leader") return [];
  const change = { kind: "move", nodeId, address, isSameNode } as const;
  return core
    .step({ kind: "change-configuration", id: MOVE_REQUEST_ID, change })
    .filter((effect) => !("id" in effect && effect.id === MOVE_REQUEST_ID));
}
