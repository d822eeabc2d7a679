/**
 * Compares Raft's timeouts with the time that votes take. The simulator's timeouts.sim.test.ts checks
 * each verdict against failovers.
 */
import {
  baseLatencyMs,
  canRoundTrip,
  configuredTimingOf,
  electionRulesOf,
  hasSameTimeouts,
  isAttached,
  isParticipating,
  isSimulated,
  leaderOf,
  linkKey,
  timingOf,
  votersOf,
  type ClusterNode,
  type ClusterView,
  type RaftTiming,
} from "@raftarium/observer";
import { formatDuration } from "./format.ts";
import { sentences } from "./story/line.ts";

/** Returns the timeouts that the nodes use for `chosen`. Simulated ones wait for two heartbeats. */
export function resolveTiming(view: ClusterView, chosen: RaftTiming = timingOf(view)): RaftTiming {
  const floorMs = isSimulated(view) ? 2 * chosen.heartbeatMs : 0;
  return {
    ...chosen,
    electionTimeoutMinMs: Math.max(floorMs, chosen.electionTimeoutMinMs),
    electionTimeoutMaxMs: Math.max(floorMs, chosen.electionTimeoutMaxMs),
  };
}

/** Lists the mean round trips from a voter to those of `voters` that it reaches, shortest first. */
function listRoundTripsMs(
  view: ClusterView,
  { nodeId }: ClusterNode,
  voters: readonly ClusterNode[],
): readonly number[] {
  // Simulated links keep the delay of slow motion at every speed.
  const settings = isSimulated(view) ? { ...view, speed: 0 } : view;
  const oneWayMs = (source: number, target: number): number => {
    const {
      delayMs = 0,
      jitterMs = 0,
      messageKinds = [],
    } = view.links.get(linkKey(source, target)) ?? {};
    const delaysVotes = messageKinds.length === 0 || messageKinds.includes("vote");
    return baseLatencyMs(settings, source, target) + (delaysVotes ? delayMs + jitterMs / 2 : 0);
  };
  return voters
    .filter((peer) => peer.nodeId !== nodeId && canRoundTrip(view, nodeId, peer.nodeId, "vote"))
    .map(
      (peer) => oneWayMs(nodeId, peer.nodeId) + peer.disk.delayMs + oneWayMs(peer.nodeId, nodeId),
    )
    .toSorted((a, b) => a - b);
}

function listRunningVoters(view: ClusterView): readonly ClusterNode[] {
  const voterIds = votersOf(view);
  return view.nodes.filter((node) => isParticipating(node) && voterIds.includes(node.nodeId));
}

/**
 * Returns true unless every election ends with a leader that lasts. With CheckQuorum, a winner steps
 * down if its first responses take an election timeout, and equal timers can tie forever.
 */
export function mayTimeoutsPreventFailover(view: ClusterView): boolean {
  const { electionTimeoutMinMs: shortestMs, electionTimeoutMaxMs: longestMs } = resolveTiming(view);
  const voters = listRunningVoters(view);
  const roundTripsMs = voters.flatMap((voter) => listRoundTripsMs(view, voter, voters));
  return shortestMs === longestMs || roundTripsMs.some((ms) => ms >= shortestMs);
}

/** Returns the shortest time in which a successor gets a majority, or Infinity if none can. */
function estimateVotingMs(view: ClusterView): number {
  const successors = listRunningVoters(view).filter((node) => node !== leaderOf(view));
  const peerCount = Math.floor(votersOf(view).length / 2);
  return Math.min(
    ...successors.map(
      (node) => listRoundTripsMs(view, node, successors)[peerCount - 1] ?? Infinity,
    ),
  );
}

function assessTimeouts(view: ClusterView, shortestMs: number, longestMs: number): string | null {
  const votingMs = estimateVotingMs(view);
  if (votingMs === Infinity) return null;
  const voting = `votes take about ${formatDuration(votingMs)}`;
  if (votingMs > shortestMs || votingMs >= longestMs) return `Elections can time out: ${voting}`;
  // With PreVote, the nodes break most ties before they campaign.
  const splits = !electionRulesOf(view).preVote && longestMs - shortestMs < votingMs / 2;
  return splits ? `Votes will often split: the timers end close together, and ${voting}` : null;
}

/** States the election timeout that applies, and warns if it does not suit the network. */
export function describeTimeouts(view: ClusterView): string {
  const [chosen, timing] = [timingOf(view), resolveTiming(view)];
  if (view.nodes.some(isAttached) && hasSameTimeouts(chosen, configuredTimingOf(view))) {
    const source = view.nodes.find((node) => node.configuredTiming !== undefined);
    const values = source === undefined ? "the defaults" : `the values of node ${source.nodeId}`;
    return `These are ${values}. Until you change one, attached nodes use their own configuration.`;
  }
  const { electionTimeoutMinMs: shortestMs, electionTimeoutMaxMs: longestMs } = timing;
  const range = shortestMs === longestMs ? shortestMs : `${shortestMs} to ${longestMs}`;
  return sentences(
    `A follower campaigns after ${range} ms without a heartbeat`,
    !hasSameTimeouts(chosen, timing) && "A simulated node waits for at least two heartbeats",
    assessTimeouts(view, shortestMs, longestMs),
  ).join(" ");
}
