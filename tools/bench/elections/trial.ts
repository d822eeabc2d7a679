/** One failover of the production code in a simulated cluster. All durations are virtual. */
import { DEFAULT_TIMING, NO_LINK_FAULT } from "@raftarium/faults";
import type { ClusterAction, LinkFault, RaftTiming } from "@raftarium/faults";
import { createRaft, type NodeId, type Raft } from "@raftarium/raft";
import { createRng, type Rng } from "@raftarium/simulator";
import { SimulatedCluster } from "@raftarium/sim-cluster";

/** `paper` has neither PreVote nor CheckQuorum. `no tie-break` has both. */
export type ElectionRules = "paper" | "no tie-break" | "default";

export interface TrialOptions {
  readonly seed: number;
  readonly rules: ElectionRules;
  readonly nodeCount?: number;
  /** Stretches all durations by this factor, which amounts to shortening the ticks of 10 ms. */
  readonly scale?: number;
  readonly priorities?: Readonly<Record<NodeId, number>>;
}

export interface Failover {
  /** Infinity if the failover did not end within `FAILOVER_MS_MAX`. */
  readonly durationMs: number;
  /** The number of terms that began. A split vote or a stale candidate makes it greater than 1. */
  readonly termCount: number;
}

export const FAILOVER_MS_MAX = 10_000;
const SETUP_MS_MAX = 60_000;
/** The simulator's latency within a site, to which a link's delay is added. */
const SITE_LATENCY_MS = 1;

export class FailoverTrial {
  readonly cluster: SimulatedCluster;
  /** The cores of the running nodes. Reading them is much cheaper than observing the cluster. */
  readonly cores = new Map<NodeId, Raft>();
  /** The source of the experiment's own choices. */
  readonly rng: Rng;
  readonly #scale: number;
  #link: LinkFault = NO_LINK_FAULT;

  /** Starts a cluster, and runs it until it has a leader. */
  constructor({ seed, rules, nodeCount = 5, scale = 1, priorities = {} }: TrialOptions) {
    this.#scale = scale;
    this.rng = createRng(seed, 1);
    const createCore: typeof createRaft = (options) => {
      const core = createRaft({ ...options, priority: priorities[options.id] ?? 0 });
      this.cores.set(options.id, core);
      return core;
    };
    this.cluster = new SimulatedCluster({
      seed,
      nodeCount,
      basicElections: rules === "paper",
      preVoteTieBreak: rules === "default",
      onObservation: null,
      sabotage: { createRaft: createCore },
    });
    this.waitFor("a leader", () => this.cluster.leaderId !== null);
    // The leader commits its no-op and registers the members' directories.
    this.run(200 / scale);
  }

  get leaderId(): NodeId {
    const { leaderId } = this.cluster;
    if (leaderId === null) throw new Error("expected a leader before the crash, found none");
    return leaderId;
  }

  get followerIds(): NodeId[] {
    return [...this.cores.keys()].filter((nodeId) => nodeId !== this.leaderId);
  }

  act(action: ClusterAction): void {
    this.cluster.act(action, ({ ok, message }) => {
      if (!ok) throw new Error(`expected the action ${action.kind} to succeed, got: ${message}`);
    });
  }

  run(durationMs: number, shouldStop?: () => boolean): void {
    this.cluster.run(this.cluster.nowUs + Math.round(durationMs * this.#scale * 1000), shouldStop);
  }

  waitFor(expected: string, isReached: () => boolean): void {
    this.run(SETUP_MS_MAX, isReached);
    if (!isReached()) throw new Error(`expected ${expected} within ${SETUP_MS_MAX} ms`);
  }

  /** Lets changed links take effect, and stops at a random point between two heartbeats. */
  settle(): void {
    this.run(300 + DEFAULT_TIMING.heartbeatMs * this.rng.fraction());
  }

  setTiming({ heartbeatMs, electionTimeoutMinMs, electionTimeoutMaxMs }: RaftTiming): void {
    const timing = {
      heartbeatMs: heartbeatMs * this.#scale,
      electionTimeoutMinMs: electionTimeoutMinMs * this.#scale,
      electionTimeoutMaxMs: electionTimeoutMaxMs * this.#scale,
    };
    this.act({ kind: "timing", timing });
  }

  /** Gives every message a one-way latency from this range. */
  setLatency(minMs: number, maxMs = minMs): void {
    this.act({ kind: "sites", groups: [this.cluster.nodeIds, []], roundTripMs: 2 });
    const delayMs = minMs * this.#scale - SITE_LATENCY_MS;
    this.#link = { ...NO_LINK_FAULT, delayMs, jitterMs: (maxMs - minMs) * this.#scale };
    this.#setLinks(this.#link, () => true);
  }

  /** Drops all further messages on the chosen links. Those in flight still arrive. */
  dropMessages(isChosen: (source: NodeId, target: NodeId) => boolean): void {
    this.#setLinks({ ...this.#link, dropRate: 1 }, isChosen);
  }

  #setLinks(fault: LinkFault, isChosen: (source: NodeId, target: NodeId) => boolean): void {
    const { nodeIds } = this.cluster;
    const links = nodeIds
      .flatMap((source) => nodeIds.map((target) => ({ ...fault, source, target })))
      .filter(({ source, target }) => source !== target && isChosen(source, target));
    this.act({ kind: "links", links });
  }

  setDiskDelay(delayMs: number): void {
    const disk = { delayMs: delayMs * this.#scale, fail: false, full: false };
    for (const nodeId of this.cores.keys()) this.act({ kind: "disk", nodeId, disk });
  }

  /** Makes the leader send a new entry, which restarts the election timers when it arrives. */
  broadcastEntry(): void {
    const leader = this.cores.get(this.leaderId)!;
    const index = leader.status().lastIndex + 1;
    this.cluster.ask({
      requestId: `put-${index}`,
      operation: "put",
      key: "key",
      value: "value",
      nodeId: this.leaderId,
      timeoutMs: 1000,
      once: false,
      serializable: false,
    });
    const { lastIndex } = leader.status();
    if (lastIndex !== index)
      throw new Error(
        `expected the leader's log to end at ${index} after a put, found ${lastIndex}`,
      );
  }

  crash(nodeId: NodeId): void {
    this.act({ kind: "crash", nodeId });
    this.cores.delete(nodeId);
  }

  /**
   * Crashes the leader, and measures the time until a successor is elected, is known to all running
   * nodes, or has committed an entry.
   *
   * @param startMs the time after the crash at which the measurement starts.
   */
  failOver(until: "elected" | "known" | "committed", startMs = 0): Failover {
    const termBefore = this.#latestTerm;
    this.crash(this.leaderId);
    this.run(startMs);
    const startUs = this.cluster.nowUs;
    const cores = [...this.cores.values()];
    const hasEnded = (): boolean => {
      const { leaderId } = this.cluster;
      if (leaderId === null) return false;
      if (until === "elected") return true;
      if (until === "known") return cores.every((core) => core.basicStatus().leaderId === leaderId);
      const { commitIndex, lastIndex } = this.cores.get(leaderId)!.status();
      return commitIndex === lastIndex;
    };
    this.run(FAILOVER_MS_MAX, hasEnded);
    return {
      durationMs: hasEnded() ? (this.cluster.nowUs - startUs) / 1000 / this.#scale : Infinity,
      termCount: this.#latestTerm - termBefore,
    };
  }

  get #latestTerm(): number {
    return Math.max(...[...this.cores.values()].map((core) => core.basicStatus().term));
  }
}
