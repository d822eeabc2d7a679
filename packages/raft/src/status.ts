/** Read-only views of the core's state. */
import type { Core } from "./core.ts";
import { isPromotable } from "./configurations.ts";
import { isVotePending } from "./election.ts";
import type { Progress } from "./progress.ts";
import type { BasicStatus, PeerProgress, RaftStatus, Waiting } from "./types.ts";

export function basicStatusOf(core: Core): BasicStatus {
  const { id, role, term, votedFor, leaderId, commitIndex, appliedIndex } = core;
  return { id, role, term, votedFor, leaderId, commitIndex, appliedIndex };
}

export function waitingOf(core: Core): Waiting {
  const { role, options, appliedIndex, commitIndex } = core;
  const timerTicks =
    role === "leader"
      ? options.heartbeatTicks - core.heartbeatElapsedTicks
      : Math.max(1, core.electionTimeoutTicks - core.electionElapsedTicks);
  const runs = role === "leader" || (isPromotable(core) && !isVotePending(core));
  return {
    timerTicks: runs ? timerTicks : null,
    writes: core.persistedTicket < core.lastTicket || appliedIndex < commitIndex,
  };
}

/** Returns a copy of the node's full status, for diagnostics. */
export function statusOf(core: Core): RaftStatus {
  const { log, mismatchedPeers, exclusion } = core;
  const status = {
    id: core.id,
    role: core.role,
    term: core.term,
    votedFor: core.votedFor,
    leaderId: core.leaderId,
    commitIndex: core.commitIndex,
    appliedIndex: core.appliedIndex,
    durableIndex: log.durableIndex,
    lastIndex: log.lastIndex,
    lastTerm: log.lastTerm,
    firstIndex: log.baseIndex + 1,
    snapshotIndex: core.snapshot?.index ?? 0,
    snapshotTerm: core.snapshot?.term ?? 0,
    electionElapsedTicks: core.electionElapsedTicks,
    electionTimeoutTicks: core.electionTimeoutTicks,
    votesGranted: core.votesOf(true),
    votesRejected: core.votesOf(false),
    configuration: core.configuration,
    configurationIndex: core.configurationIndex,
    transferTargetId: core.transfer?.targetId ?? null,
    progress: [...core.peers.values()].map((peer) => progressOf(core, peer)),
  };
  if (mismatchedPeers.size === 0 && exclusion === null) return status;
  return {
    ...status,
    ...(mismatchedPeers.size > 0 && { strangers: [...mismatchedPeers] }),
    ...(exclusion !== null && { exclusion }),
  };
}

function progressOf({ now, log }: Core, peer: Progress): PeerProgress {
  return {
    nodeId: peer.nodeId,
    state: peer.state,
    matchIndex: peer.matchIndex,
    nextIndex: peer.nextIndex,
    inflightCount: peer.inflightCount,
    priority: peer.priority,
    diskFull: peer.diskFull,
    directoryId: peer.directoryId,
    recentlyActive: peer.isActive(now),
    lastHeardTick: peer.lastHeardTick,
    gettingOn: peer.isCaughtUp(now, log.lastIndex),
    lagging: peer.isLagging(now, log.lastIndex),
  };
}
