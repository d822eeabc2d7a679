/** Computes the intervals in which a cluster had no leader from the nodes' observations. */
import type { Observation } from "@raftarium/observer";
import type { Role } from "@raftarium/raft";
import { expect } from "vitest";
import { ELECTION_TIMEOUT_MS_MAX } from "./cluster.ts";
import type { Playground } from "./playground.ts";

/**
 * Asserts that the cluster was leaderless at least once, and never for longer than an election
 * timeout plus an allowance for host stalls.
 *
 * @param pauseMs the longest measured stall of the host.
 */
export async function expectShortLeaderlessIntervals(
  playground: Playground,
  pauseMs: number,
): Promise<void> {
  const intervals = leaderlessIntervalsMs(await playground.recorded());
  const intervalsText = intervals.map((ms) => `${Math.round(ms)} ms`).join(", ");
  process.stdout.write(`without a leader: ${intervalsText}\n`);
  expect(intervals.length).toBeGreaterThan(0);
  expect(Math.max(...intervals)).toBeLessThan(ELECTION_TIMEOUT_MS_MAX + 3 * pauseMs);
}

/**
 * Returns the duration in ms of each leaderless interval between the first election and the first
 * crash.
 *
 * An interval begins when the leader steps down or, if that observation was lost, when the leader
 * sent its last message. The interval ends when the next leader is elected.
 */
export function leaderlessIntervalsMs(observations: readonly Observation[]): readonly number[] {
  const leaders = new Set<number>();
  const lastReportUs = new Map<number, number>();
  const intervals: number[] = [];
  let sinceUs: number | null = null;

  const recordRole = (nodeId: number, role: Role, timeUs: number): void => {
    if (role === "leader") {
      if (leaders.has(nodeId)) return;
      const [before] = leaders;
      const fromUs = before === undefined ? sinceUs : (lastReportUs.get(before) ?? timeUs);
      if (fromUs !== null) intervals.push((timeUs - fromUs) / 1000);
      // A new leader replaces the previous one, even if no step-down was observed.
      leaders.clear();
      leaders.add(nodeId);
    } else if (leaders.delete(nodeId)) sinceUs = timeUs;
  };

  // Observations from different nodes arrive interleaved, so sort them by timestamp.
  for (const { nodeId, timeUs, body } of observations.toSorted((a, b) => a.timeUs - b.timeUs)) {
    if (body.kind === "health-changed" && body.health === "crashed") break;
    if (body.kind === "role-changed") recordRole(nodeId, body.role, timeUs);
    else if (body.kind === "node-view") recordRole(nodeId, body.view.role, timeUs);
    // Count only `message-sent` as a sign of activity: other observations about a node can come
    // from other processes.
    if (body.kind === "message-sent") lastReportUs.set(nodeId, timeUs);
  }
  return intervals;
}
