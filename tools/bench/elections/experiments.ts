/** The election experiments of the Raft paper (section 9.3) and of the thesis (chapter 9). */
import { FailoverTrial, type Failover, type TrialOptions } from "./trial.ts";

export type Experiment = (options: Pick<TrialOptions, "seed" | "rules">) => Failover;

/** These two are fitted to the fastest published trials. The paper gives neither. */
const LAN_LATENCY_MS = 0.5;
const LAN_DISK_MS = 4;

const WAN_LATENCY_MS_MIN = 30;
const WAN_LATENCY_MS_MAX = 40;

/** Creates the worst case of the paper's Figure 16: synchronized timers, and logs that all differ. */
export function createLanExperiment(
  electionTimeoutMinMs: number,
  electionTimeoutMaxMs: number,
): Experiment {
  const heartbeatMs = electionTimeoutMinMs / 2;
  return (options) => {
    // Ticks of 10 ms cannot express narrow ranges, and their phases would add randomness.
    const trial = new FailoverTrial({ ...options, scale: 10 });
    trial.setTiming({ heartbeatMs, electionTimeoutMinMs, electionTimeoutMaxMs });
    trial.setLatency(LAN_LATENCY_MS);
    trial.setDiskDelay(LAN_DISK_MS);
    trial.run(4 * LAN_LATENCY_MS);
    const { leaderId } = trial;
    for (const followerId of trial.rng.shuffled(trial.followerIds)) {
      trial.broadcastEntry();
      trial.dropMessages((source, target) => source === leaderId && target === followerId);
    }
    trial.waitFor("a log of a different length on each follower", () => {
      const lengths = trial.followerIds.map((id) => trial.cores.get(id)!.status().lastIndex);
      return new Set(lengths).size === lengths.length;
    });
    // The paper's leader crashes at a random time before its next heartbeat.
    return trial.failOver("known", heartbeatMs * trial.rng.fraction());
  };
}

/** Creates the thesis's WAN, in which `downCount` nodes fail, including the leader. */
export function createWanExperiment(downCount: number): Experiment {
  return (options) => {
    const trial = new FailoverTrial(options);
    trial.setLatency(WAN_LATENCY_MS_MIN, WAN_LATENCY_MS_MAX);
    trial.settle();
    trial.broadcastEntry();
    for (const nodeId of trial.rng.shuffled(trial.followerIds).slice(0, downCount - 1))
      trial.crash(nodeId);
    // The thesis counts from the start of the timers, which is when that entry arrives.
    return trial.failOver("known", (WAN_LATENCY_MS_MIN + WAN_LATENCY_MS_MAX) / 2);
  };
}

/** Measures how long writes stop with one node in each of three sites. */
export const runSitesExperiment: Experiment = (options) => {
  const trial = new FailoverTrial({ ...options, nodeCount: 3 });
  trial.act({ kind: "sites", groups: [[1], [2], [3]], roundTripMs: 80 });
  trial.settle();
  return trial.failOver("committed");
};
