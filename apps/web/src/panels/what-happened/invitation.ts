/** Guides the first experiment: put, crash the leader, watch the timers, get, replay the election. */
import type { RequestLine, StoryLine } from "@raftarium/narration";
import { isFromWebUi, leaderOf, type ClusterView } from "@raftarium/observer";

/**
 * Suggests the next step after a committed write. Returns null once the user does something else.
 * @param events the lines other than requests, newest first.
 */
export function invitationOf(
  view: ClusterView,
  requests: readonly RequestLine[],
  events: readonly StoryLine[],
): string | null {
  const [fault, ...otherFaults] = events.filter(({ topic }) => topic === "fault");
  const leader = leaderOf(view);
  if (fault === undefined)
    return leader ? `Now click node ${leader.nodeId}, the leader, and crash it.` : null;
  const isCrash = view.nodes.some(({ health }) => health === "crashed");
  // A cluster of one or two nodes has no majority after a crash.
  if (!isCrash || otherFaults.length > 0 || view.nodes.length < 3) return null;
  const [request, ...otherRequests] = requests.filter(
    ({ id, atUs }) => isFromWebUi({ requestId: id }) && atUs >= fault.atUs,
  );
  if (request?.write === true || otherRequests.length > 0) return null;
  if (leader === undefined)
    return "Watch the rings, which are election timers. A node campaigns when its timer runs out.";
  if (request === undefined) return "Now press Get: did the write survive?";
  const hasElection = events.some(({ victory, atUs }) => victory && atUs > fault.atUs);
  return hasElection && request.outcome === "read"
    ? "Now press the election's Replay: the votes show why a committed write survives."
    : null;
}
