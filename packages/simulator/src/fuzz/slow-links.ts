/**
 * The seeds whose links have a bandwidth, which healing does not restore. After the usual checks, a
 * large entry and a snapshot must each cross those links at nearly full speed, without an election.
 * If a stall does cause one, the snapshot must continue where it was.
 */
import { CUT, type LinkView } from "@raftarium/faults";
import { LINK_BYTES_PER_SECOND_MIN } from "@raftarium/node";
import type { Rng } from "@raftarium/sim-environment/base/rng";
import type { FaultKind, Swarm } from "@raftarium/sim-environment/base/swarm-settings";
import { leaderOf } from "@raftarium/sim-environment/environment/fleet";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import { PAYLOAD_SCALE } from "@raftarium/sim-environment/environment/slow-link";
import { describeProcess } from "./describe-process.ts";
import type { LivenessPhase, LivenessPorts } from "./liveness.ts";

/** The payload that occupies a link like one MiB. */
const MIB = (1024 * 1024) / PAYLOAD_SCALE;
/** The faults that leave every member able to participate in the transfers. */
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
/** Repeated packet loss can stall TCP for this long. */
const STALL_US = 1_000_000;
const POLL_US = 50_000;
/** A leader needs a majority without one follower, which takes this many nodes. */
const NODES_MIN = 3;
/** A value of this size exceeds `bytesPerAppendMax`, and spans several snapshot chunks. */
const LARGE_VALUE_BYTES = 1.5 * MIB;
/** An upper bound on the state with one large value. */
const STATE_BYTES_MAX = 2 * MIB;
/** The links stall when they have had the time for this share of a snapshot. */
const STALL_SHARE = 0.8;
/**
 * The share of a snapshot that the same leader may send after the stall. It allows for the chunks
 * that the stall and the election waste, but not for starting over.
 */
const RESUMED_SHARE_MAX = 0.7;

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
    // Most seeds use small chunks, and some use chunks of half a large value.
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
    const { fleet, network, timeline, checker, counts, runUntil } = this.#run;
    network.heal(fleet.all.map(({ nodeId }) => nodeId));
    for (const process of fleet.all) process.revive();
    // A message that was delayed before the healing blocks its link, possibly beyond an election timeout.
    if (!runUntil(timeline.nowUs() + (network.inFlightMessages().at(-1)?.leftUs ?? 0))) return;
    const hasSettled = (): boolean =>
      leaderOf(fleet)
        ?.running?.node.status()
        .progress.every(
          ({ matchIndex, recentlyActive }) => recentlyActive && matchIndex >= checker.commitIndex,
        ) === true;
    if (
      fleet.all.length < NODES_MIN ||
      !this.#phase.expect("every node to catch up", hasSettled, 0)
    )
      return;
    const leader = leaderOf(fleet)!;
    if (!this.#startSnapshot(leader, "bulk 1")) return;
    counts.add("large entry crossed slow links");
    if (!this.#expectWrite(leader, "alive", 1, measureState(leader))) return;
    counts.add("snapshot crossed slow links");
    // A second value makes the snapshot much larger than the chunks that an election wastes.
    this.#isolate([]);
    if (
      !this.#phase.expect("every node to catch up", hasSettled, this.#transferUs(STATE_BYTES_MAX))
    )
      return;
    if (this.#startSnapshot(leader, "bulk 2")) this.#checkStall(leader);
  }

  /** Writes a large value without one follower, and then makes every majority depend on that follower. */
  #startSnapshot(leader: VirtualProcess, key: string): boolean {
    const { fleet, network, checker } = this.#run;
    const [late, ...others] = fleet.all.filter((process) => process !== leader);
    this.#isolate([late!]);
    if (!this.#expectWrite(leader, key, LARGE_VALUE_BYTES, LARGE_VALUE_BYTES)) return false;
    const largeIndex = checker.commitIndex;
    // Once the leader has compacted the large entry, the follower can catch up only by a snapshot.
    while (leader.running!.node.status().firstIndex <= largeIndex + 1) {
      if (!this.#expectWrite(leader, "alive", 1, 0)) return false;
    }
    network.reconnect(leader.nodeId, late!.nodeId);
    const majority = Math.floor(fleet.all.length / 2) + 1;
    // The leader and the late follower are two of the majority. Only the rest of it stays connected.
    this.#isolate(others.slice(majority - 2));
    return true;
  }

  /** Stalls the leader's links near the end of a snapshot. Starting over would take too long. */
  #checkStall(leader: VirtualProcess): void {
    const { fleet, network, timeline, counts, runUntil } = this.#run;
    const stateBytes = measureState(leader);
    if (!runUntil(timeline.nowUs() + this.#transferUs(STALL_SHARE * stateBytes))) return;
    const cuts = this.#cutsTo([leader]);
    network.addFaults(cuts);
    if (!runUntil(timeline.nowUs() + STALL_US)) return;
    network.endFaults(cuts);
    if (!this.#phase.expect("a leader", () => leaderOf(fleet) !== null, 0)) return;
    // Another leader has another snapshot.
    const next = leaderOf(fleet)!;
    const remainingBytes = next === leader ? RESUMED_SHARE_MAX * stateBytes : stateBytes;
    if (this.#expectWrite(next, "alive", 1, remainingBytes))
      counts.add("snapshot outlasted an election");
  }

  #isolate(nodes: readonly VirtualProcess[]): void {
    this.#run.network.setFaults(this.#cutsTo(nodes));
  }

  #cutsTo(nodes: readonly VirtualProcess[]): LinkView[] {
    return this.#run.fleet.all
      .flatMap(({ nodeId: source }) =>
        nodes.map(({ nodeId: target }) => ({ ...CUT, source, target })),
      )
      .filter(({ source, target }) => source !== target);
  }

  #transferUs(bytes: number): number {
    return Math.round((bytes * PAYLOAD_SCALE * 1_000_000) / this.#run.swarm.linkBytesPerSecond!);
  }

  /** Checks that the leader stays in office and commits a put, for which it must send `sentBytes`. */
  #expectWrite(
    leader: VirtualProcess,
    key: string,
    valueBytes: number,
    sentBytes: number,
  ): boolean {
    const { timeline, checker, fleet, clients, runUntil } = this.#run;
    const wireBytes = Math.round(sentBytes * PAYLOAD_SCALE);
    const boundUs = SLACK_US + SLOWDOWN_MAX * this.#transferUs(sentBytes);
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

function measureState({ running }: VirtualProcess): number {
  return [...running!.machine.snapshot()].reduce((sum, { length }) => sum + length, 0);
}
