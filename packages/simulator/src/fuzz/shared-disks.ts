/**
 * A scenario in which every disk has the fixed capacity that the manual advises, and another program
 * takes space on a minority of them and returns it. Their nodes must recover without an operator.
 */
import { NO_DISK_FAULT } from "@raftarium/faults";
import { RELIABLE_NETWORK, type Swarm } from "@raftarium/sim-environment/base/swarm-settings";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import { describeProcess } from "./describe-process.ts";
import { PROGRESS_BOUND_ELECTIONS, type LivenessPorts } from "./liveness.ts";

const SEGMENT_BYTES = 8192;
const VALUE_BYTES = 1024;
const HISTORY_REVISIONS = 24;
const MAINTENANCE_ENTRIES = 8;
/** The number of values that the store holds just before it compacts its history. */
const VALUES_MAX = 1.5 * HISTORY_REVISIONS + MAINTENANCE_ENTRIES;
/** The manual's rule is three times the size of the data, and at least 16 WAL segments. */
const CAPACITY_BYTES = Math.max(3 * VALUES_MAX * VALUE_BYTES, 16 * SEGMENT_BYTES);
/** Keeps the log between two snapshots small, so that the majority does not fill its own disks. */
const WRITES_PER_ELECTION = 8;

/** Disables the other faults, because a full follower that the quorum needs may use all its space. */
export function overridesForSharedDisks(): Partial<Swarm> {
  return {
    faults: [],
    network: RELIABLE_NETWORK,
    lateFounderUs: 0,
    segmentBytes: SEGMENT_BYTES,
    reserveBytes: SEGMENT_BYTES / 4,
    historyRevisionsMax: HISTORY_REVISIONS,
    maintenanceEntries: MAINTENANCE_ENTRIES,
    services: { historyMsMin: 0 },
    valueBytesMax: 600,
    sessions: false,
    snapshotChunkBytes: SEGMENT_BYTES,
    snapshotPieceBytes: SEGMENT_BYTES,
    snapshotWriteUs: 0,
    syncUsMin: 200,
    syncJitterUs: 1000,
    watcherCount: 0,
    lockUserCount: 0,
    pastReadUs: 0,
    storeCommandUs: 0,
    bulkWrites: 0,
  };
}

type Ports = Omit<LivenessPorts, "lockWorkload">;

/** Runs the scenario on a new cluster. Returns false if an invariant was violated. */
export function checkSharedDisks(ports: Ports): boolean {
  const { fleet, rng, clients, checker, counts, log } = ports;
  for (const { disk } of fleet.all) disk.setCapacity(CAPACITY_BYTES);
  clients.setPaused(true);
  if (!writeValues(ports, rng.integer(VALUES_MAX / 2, VALUES_MAX))) return false;

  const minority = rng.shuffled(fleet.all).slice(0, Math.floor((fleet.all.length - 1) / 2));
  for (const { nodeId, disk } of minority) {
    const roomBytes = VALUE_BYTES * rng.integer(rng.pick([0, HISTORY_REVISIONS]), VALUES_MAX);
    log?.(`another program leaves at most ${roomBytes} bytes free on the disk of node ${nodeId}`);
    disk.setFault({ ...NO_DISK_FAULT, full: true, roomBytes });
  }
  if (!writeValues(ports, rng.integer(1, VALUES_MAX))) return false;
  for (const process of minority.filter(() => rng.happens(0.3))) {
    process.crash();
    process.start();
  }
  if (!writeValues(ports, rng.integer(1, VALUES_MAX))) return false;

  log?.("the other program returns the space");
  for (const process of minority) {
    if (process.isDiskFull()) counts.add("space returned to a full disk");
    process.revive();
  }
  const hasRecovered = (process: VirtualProcess): boolean =>
    !process.isDiskFull() && process.appliedIndex() >= checker.commitIndex;
  const description = "every node to have free space and to catch up";
  if (!expectEventually(ports, description, () => fleet.all.every(hasRecovered))) return false;
  clients.setPaused(false);
  return true;
}

function writeValues(ports: Ports, count: number): boolean {
  const nodeIds = ports.fleet.all.map(({ nodeId }) => nodeId);
  for (let written = 0; written < count; written += 1) {
    let isAcknowledged = false;
    ports.clients.probe(nodeIds, () => (isAcknowledged = true), VALUE_BYTES);
    if (!expectEventually(ports, "a write to be acknowledged", () => isAcknowledged)) return false;
  }
  return true;
}

function expectEventually(ports: Ports, description: string, isMet: () => boolean): boolean {
  const { swarm, timeline, fleet, checker, runUntil } = ports;
  const electionUs = swarm.electionTicksMax * swarm.tickUs;
  // A follower that catches up takes several snapshots, which are an election timeout apart.
  const boundUs = 2 * PROGRESS_BOUND_ELECTIONS * electionUs;
  for (const deadlineUs = timeline.nowUs() + boundUs; timeline.nowUs() < deadlineUs;) {
    if (!runUntil(timeline.nowUs() + Math.round(electionUs / WRITES_PER_ELECTION))) return false;
    if (isMet()) return true;
  }
  const states = fleet.all.map(
    (process) => describeProcess(process) + (process.isDiskFull() ? ", disk full" : ""),
  );
  checker.report({
    invariant: "progress",
    explanation:
      `expected ${description} within ${boundUs / 1000} ms on disks of ${CAPACITY_BYTES} bytes, ` +
      `but: ${states.join("; ")}`,
    nodeIds: fleet.all.map(({ nodeId }) => nodeId),
  });
  return false;
}
