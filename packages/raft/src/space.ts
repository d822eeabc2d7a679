/**
 * Handling of full disks. A node with a full disk still stores votes and replicated entries in
 * reserved space, so it keeps voting and following. A leader with a full disk, however, would
 * reject all writes even if a majority has free space.
 *
 * Only a snapshot frees the log, so a log that takes the snapshot's space keeps the disk full
 * forever. A follower therefore advertises its room, like a TCP receive window, and the leader
 * exceeds it only if the quorum needs that follower.
 */
import type { Core } from "./core.ts";
import type { Progress } from "./progress.ts";
import type { ProposalRefusal } from "./types.ts";

/** The quorum stops relying on a peer that has lagged for this many election timeouts. */
const laggingTimeouts = 2;

/**
 * Returns the reason why the leader rejects proposals that need disk space, or null if it accepts
 * them or this node is not the leader. The reason is "disk-full" if no majority has free space,
 * because nothing could be committed. It is "transferring" if a majority has space but the leader's
 * own disk is full, because the leader is then about to transfer leadership (see
 * `transferToPreferred` in transfer.ts).
 */
export function rejectionReason(core: Core): ProposalRefusal | null {
  if (core.role !== "leader" || !isAnyFull(core)) return null;
  const quorumHasSpace = core.quorum(Number(!core.diskFull), (peer) =>
    Number(!peer.diskFull && peer.isActive(core.now)),
  );
  if (quorumHasSpace === 0) return "disk-full";
  return core.diskFull ? "transferring" : null;
}

function isAnyFull(core: Core): boolean {
  if (core.diskFull) return true;
  for (const peer of core.peers.values()) if (peer.diskFull) return true;
  return false;
}

/** Implements `Raft.quorumRoomBytes`. Without an active quorum, the disks are not the obstacle. */
export function quorumRoomBytes(core: Core): number {
  if (core.role !== "leader") return Infinity;
  const bytes = core.quorum(Infinity, (peer) =>
    peer.isActive(core.now) ? (peer.roomBytes ?? Infinity) : -1,
  );
  return bytes < 0 ? Infinity : bytes;
}

/** Returns true if the peer has room for entries, or needs a snapshot, which replaces its log. */
export function maySend(core: Core, peer: Progress): boolean {
  return sendableBytes(core, peer) > 0 || needsSnapshot(core, peer);
}

/**
 * Returns true if the peer's next entry is compacted, or is only retained for full peers. Even a peer
 * that has room is offered the snapshot in place of retained entries, which could take the space that
 * any snapshot needs. The peer gets those entries only if the quorum needs it, it is not accepting
 * the snapshot, and they are known to fit.
 */
export function needsSnapshot(core: Core, peer: Progress): boolean {
  const { log } = core;
  if (peer.nextIndex <= log.baseIndex) return true;
  if (peer.nextIndex > core.retainedIndex) return false;
  if (peer.snapshot !== null && peer.snapshot.offset > 0) return true;
  if (!isNeeded(core, peer)) return true;
  // A write that waits for space blocks every later snapshot. The factor allows for the WAL's overhead.
  const bytesMax = peer.acceptedSnapshotBytes / 2;
  return log.byteCount(peer.nextIndex, log.lastIndex, bytesMax) > bytesMax;
}

/** Returns the bytes of entries that the peer's disk can take in addition to those in flight. */
export function sendableBytes(core: Core, peer: Progress): number {
  if (peer.roomBytes === null || isNeeded(core, peer)) return Infinity;
  return peer.roomBytes - peer.inflightBytesTotal;
}

/** Returns true if the nodes that have room and keep up with the log are not a quorum. */
function isNeeded(core: Core, target: Progress): boolean {
  const sinceTick = core.now - laggingTimeouts * core.options.electionTicksMax;
  // A peer that is not full lacks room only until its snapshot is written. Waiting for that is
  // better than filling the disk of a target that is full or behind.
  const waitsForSnapshots = target.diskFull || target.matchIndex < core.commitIndex;
  const keepsUp = (peer: Progress): boolean =>
    !peer.diskFull &&
    (peer.roomBytes !== 0 || waitsForSnapshots) &&
    !peer.hasLaggedSince(sinceTick, core.log.lastIndex);
  return core.quorum(Number(!core.diskFull), (peer) => Number(keepsUp(peer))) === 0;
}
