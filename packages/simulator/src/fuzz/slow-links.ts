/**
 * The seeds whose links have a bandwidth, which healing does not restore. After the usual checks, a
 * large entry and a snapshot must each cross those links at nearly full speed, without an election.
 */
import { CUT } from "@raftarium/faults";
import { LINK_BYTES_PER_SECOND_MIN } from "@raftarium/node";
import type { Rng } from "../base/rng.ts";
import type { FaultKind, Swarm } from "../base/swarm-settings.ts";
import { leaderOf } from "../environment/fleet.ts";
import type { VirtualProcess } from "../environment/process.ts";
import { PAYLOAD_SCALE } from "../environment/slow-link.ts";
import { describeProcess } from "./describe-process.ts";
import type { LivenessPhase, LivenessPorts } from "./liveness.ts";

/** The payload that occupies a link like one MiB. */
const MIB = (1024 * 1024) / PAYLOAD_SCALE;
/** The faults that leave every member able to take part in the transfers. */
const FAULTS: readonly FaultKind[] = [
  "crash",
  "crash leader",
  "partition",
  "isolate leader",
  "isolate node",
  "one-way cut",
  "leader hears late",
];
/** A transfer may take this much longer than its bytes need. Resending each chunk would double it. */
const SLOWDOWN_MAX = 1.2;
/** The time for round trips, disk writes and the small entries around a transfer. */
const SLACK_US = 3_000_000;
/** A request must outlast the largest transfer, as the deployment guide advises. */
const REQUEST_TIMEOUT_MS = 60_000;
const POLL_US = 50_000;

export function overridesForSlowLinks(sampled: Swarm, rng: Rng): Partial<Swarm> {
  const kinds = rng.shuffled(FAULTS).slice(0, rng.integer(1, 3));
  return {
    linkBytesPerSecond: LINK_BYTES_PER_SECOND_MIN * rng.pick([1, 1, 2, 4]),
    // The minimum rate is promised for the default election timeouts and message sizes.
    tickUs: 50_000,
    heartbeatTicks: 2,
    electionTicksMin: 6,
    electionTicksMax: 12,
    preVote: true,
    checkQuorum: true,
    priorities: false,
    leaseReads: rng.happens(0.5),
    bytesPerAppendMax: MIB,
    snapshotChunkBytes: MIB * rng.pick([0.25, 0.25, 0.75]),
    faults: kinds.map((kind) => ({ kind, intervalUs: 6_000_000, durationUs: 1_500_000 })),
    network: { ...sampled.network, reorder: false },
    services: { ...sampled.services, requestTimeoutMs: REQUEST_TIMEOUT_MS },
    editsFiles: false,
    // The workload and its state fit the links, and neither disks nor processors are the bottleneck.
    valueBytesMax: rng.pick([80, 600]),
    requestTimeoutUs: 5_000_000,
    segmentBytes: 4096,
    historyRevisionsMax: 4,
    maintenanceEntries: 8,
    snapshotEntries: 8,
    trailingEntries: 1,
    storeCommandUs: 0,
    bulkWrites: 0,
    wideSteps: 0,
    syncUsMin: 200,
    syncJitterUs: 1000,
    snapshotWriteUs: 0,
  };
}

type SlowTransferPorts = Omit<LivenessPorts, "lockWorkload">;

export class SlowTransfers {
  readonly #run: SlowTransferPorts;
  readonly #phase: LivenessPhase;

  constructor(run: SlowTransferPorts, phase: LivenessPhase) {
    this.#run = run;
    this.#phase = phase;
  }

  /** The workloads must be stopped first. */
  check(): void {
    const { fleet, network, checker, counts } = this.#run;
    network.heal(fleet.all.map(({ nodeId }) => nodeId));
    for (const process of fleet.all) process.revive();
    const hasSettled = (): boolean =>
      leaderOf(fleet)
        ?.running?.node.status()
        .progress.every(
          ({ matchIndex, recentlyActive }) => recentlyActive && matchIndex >= checker.commitIndex,
        ) === true;
    if (fleet.all.length < 3 || !this.#phase.expect("every node to catch up", hasSettled, 0))
      return;
    const leader = leaderOf(fleet)!;
    const [late, ...others] = fleet.all.filter((process) => process !== leader);
    const isolate = (nodes: readonly VirtualProcess[]): void =>
      network.setFaults(
        nodes
          .flatMap(({ nodeId: target }) =>
            fleet.all.map(({ nodeId: source }) => ({ ...CUT, source, target })),
          )
          .filter(({ source, target }) => source !== target),
      );
    isolate([late!]);
    if (!this.#expectWrite(leader, "bulk", 1.5 * MIB, 1.5 * MIB)) return;
    counts.add("large entry crossed slow links");
    const largeIndex = checker.commitIndex;
    while (leader.running!.node.status().firstIndex <= largeIndex + 1) {
      if (!this.#expectWrite(leader, "alive", 1, 0)) return;
    }
    // Every majority now includes the node that needs the snapshot.
    network.reconnect(leader.nodeId, late!.nodeId);
    isolate(others.slice(Math.floor(fleet.all.length / 2) - 1));
    const state = [...leader.running!.machine.snapshot()];
    const stateBytes = state.reduce((sum, { length }) => sum + length, 0);
    if (this.#expectWrite(leader, "alive", 1, stateBytes))
      counts.add("snapshot crossed slow links");
  }

  /** Checks that the leader stays in office and commits a put, for which it must send `sentBytes`. */
  #expectWrite(
    leader: VirtualProcess,
    key: string,
    valueBytes: number,
    sentBytes: number,
  ): boolean {
    const { swarm, timeline, checker, fleet, clients, runUntil } = this.#run;
    const wireBytes = sentBytes * PAYLOAD_SCALE;
    const boundUs = SLACK_US + (SLOWDOWN_MAX * wireBytes * 1_000_000) / swarm.linkBytesPerSecond!;
    const deadlineUs = timeline.nowUs() + boundUs;
    const term = leader.term();
    let isAcknowledged = false;
    const options = { key, timeoutMs: REQUEST_TIMEOUT_MS };
    clients.probe([leader.nodeId], () => (isAcknowledged = true), valueBytes, options);
    while (leader.isLeader() && leader.term() === term && timeline.nowUs() < deadlineUs) {
      if (isAcknowledged) return true;
      if (!runUntil(timeline.nowUs() + POLL_US)) return false;
    }
    checker.report({
      invariant: "progress",
      explanation:
        `expected node ${leader.nodeId} to send ${wireBytes} bytes and commit a write within ` +
        `${Math.round(boundUs / 1000)} ms as the leader of term ${term}, but: ` +
        fleet.all.map(describeProcess).join("; "),
      nodeIds: [leader.nodeId],
    });
    return false;
  }
}
