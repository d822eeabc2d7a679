/** Assesses the stability of leadership from Raft's timeouts and the message latency. */
import { NO_LINK_FAULT } from "@raftarium/faults";
import { baseLatencyMs, linkKey, type ClusterView, type RaftTiming } from "@raftarium/observer";

/** Returns the maximum one-way latency over all connected links, in cluster time. */
export function maxLatencyMs(view: ClusterView): number {
  const nodeIds = view.nodes.map(({ nodeId }) => nodeId);
  const latencies = nodeIds.flatMap((source) =>
    nodeIds.map((target) => {
      const { cut, delayMs, jitterMs } = view.links.get(linkKey(source, target)) ?? NO_LINK_FAULT;
      return cut ? 0 : baseLatencyMs(view, source, target) + delayMs + jitterMs;
    }),
  );
  return Math.max(0, ...latencies);
}

/**
 * Returns a sentence that says whether leadership will be stable, given Raft's timeouts and the
 * maximum one-way latency.
 */
export function describeStability(timing: RaftTiming, latencyMs: number): string {
  const { heartbeatMs, electionTimeoutMinMs: shortestMs, electionTimeoutMaxMs: longestMs } = timing;
  const roundTripMs = 2 * latencyMs;
  if (heartbeatMs + latencyMs >= shortestMs) {
    return "Unstable: a heartbeat can come later than the election timer ends, so leaders fall for no reason.";
  }
  if (roundTripMs >= shortestMs) {
    return "Unstable: messages can outlive the election timer, so a vote may come after the next election has begun.";
  }
  if (longestMs - shortestMs < roundTripMs || longestMs === shortestMs) {
    return "Votes will often split: the timers end closer together than a vote takes.";
  }
  const missed = Math.floor((shortestMs - latencyMs) / heartbeatMs);
  if (missed < 3) {
    const count = missed === 1 ? "one lost heartbeat is" : "two lost heartbeats are";
    return `Touchy: ${count} enough for an election.`;
  }
  return `Stable: a follower misses ${missed} heartbeats before it stands for election.`;
}
