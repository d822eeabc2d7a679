/**
 * The liveness phase of a run. It heals only a random majority, and checks that this majority makes
 * progress and converges.
 */
import { CUT, NO_DISK_FAULT } from "@raftarium/faults";
import { isMember } from "@raftarium/raft";
import type { RaftStatus } from "@raftarium/raft";
import type { Clients } from "../clients/clients.ts";
import { areMajority, canElect, chooseHealed, membersAmong, requiredOf } from "./healing.ts";
import type { VirtualProcess } from "../environment/process.ts";
import type { LockUsers } from "../clients/lock-users.ts";
import type { Watchers } from "../clients/watchers.ts";
import type { Run } from "../clients/run.ts";
import type { RunningNode } from "../environment/running-node.ts";
import { asciiOf } from "../base/text.ts";
import { fingerprintOf } from "../base/trace.ts";

/** Time within which a healed majority must commit, in maximum election timeouts. */
export const PROGRESS_BOUND_ELECTIONS = 20;
/**
 * Multiplier on the progress bound without pre-vote. A node that is unaware of its removal can
 * disrupt elections by raising its term (thesis, sections 4.2.3 and 9.6).
 */
const PATIENCE_WITHOUT_PRE_VOTES = 5;
/**
 * Number of election timeouts after which the workload pauses, in case it overloads slow disks or
 * small replication windows.
 */
const REST_AFTER_ELECTIONS = 5;
/** Maximum number of deadline extensions for a cluster that is committing a backlog. */
const QUEUE_BOUNDS_MAX = 5;
const POLL_US = 10_000;
/** Fraction of eligible runs in which the leader's disk fills up. */
const FULL_DISK_SHARE = 0.4;
/** Number of probe writes that fill one WAL segment. */
const WRITES_PER_SEGMENT = 4;
const WRITES_MAX = 4 * WRITES_PER_SEGMENT;

export interface SecondPhasePorts extends Run {
  readonly clients: Clients;
  readonly lockUsers: LockUsers;
  /** Runs the simulation until `untilUs`. Returns false if an invariant violation ended the run. */
  readonly runUntil: (untilUs: number) => boolean;
}

export class SecondPhase {
  readonly #ports: SecondPhasePorts;
  /** The healed processes. The list is empty until `heal` is called. */
  healed: readonly VirtualProcess[] = [];

  constructor(ports: SecondPhasePorts) {
    this.#ports = ports;
  }

  /**
   * Heals a random majority and leaves the other nodes faulty. Returns false if too many disks are
   * permanently lost.
   */
  heal(): boolean {
    const { fleet, chain, chance, network, log } = this.#ports;
    const core = chooseHealed(fleet.all, chain.committed, chance);
    if (core === null) return false;
    const coreIds = idsOf(core);
    for (const copy of fleet.places.copies) copy.retire();
    for (const process of core) {
      process.disk.setFault(NO_DISK_FAULT);
      process.correct(fleet.addresses);
      if (process.health === "crashed") process.start();
      process.resume();
      process.setClockRate(1);
      for (const place of ["snapshot", "segment"] as const) process.disk.trap.set(place, 0, null);
    }
    this.healed = core;
    network.heal(coreIds);
    log?.(`healed only nodes ${coreIds.join(", ")}`);
    for (const { nodeId, retired } of fleet.all) {
      if (!retired && !coreIds.includes(nodeId)) this.#shutOut(nodeId, coreIds);
    }
    return true;
  }

  /**
   * Cuts one or both directions between an unhealed node and the healed majority. A send-only node
   * campaigns forever, which disrupts a cluster without pre-vote (thesis, section 9.6), so that
   * case requires pre-vote.
   */
  #shutOut(outsider: number, coreIds: readonly number[]): void {
    const { swarm, chance, network, fleet, log } = this.#ports;
    const speaks = chance.happens(0.3) && swarm.preVote;
    // Make the node campaign faster than the others time out. If its requests reset their election
    // timers, no election would ever start.
    if (speaks && !swarm.leaseReads) fleet.find(outsider)?.setClockRate(2);
    const hears = !speaks && chance.happens(0.5);
    const what = speaks
      ? "can send but not receive"
      : hears
        ? "can receive but not send"
        : "is isolated";
    log?.(`node ${outsider} ${what}`);
    for (const nodeId of coreIds) {
      if (!speaks) network.addFaults([{ ...CUT, source: outsider, target: nodeId }]);
      if (!hears) network.addFaults([{ ...CUT, source: nodeId, target: outsider }]);
    }
  }

  /**
   * Checks that the healed nodes acknowledge a new write. In some runs where the followers form a
   * majority, it then fills the leader's disk and checks that writes continue before and after the
   * leader notices. Returns false if there is no progress or another invariant is violated.
   */
  demandProgress(): boolean {
    const { chain, chance, counts, log, swarm } = this.#ports;
    const core = this.healed;
    if (!this.#demandWrite("a new write to be acknowledged")) return false;
    const full = core.find((process) => process.isLeader());
    const others = core.filter((process) => process !== full);
    const hasRoom = areMajority(others, requiredOf(core, chain.committed));
    if (!chance.happens(FULL_DISK_SHARE) || full === undefined || !hasRoom) return true;
    log?.(`the disk of the leader, node ${full.nodeId}, is full`);
    full.disk.setFault({ ...NO_DISK_FAULT, full: true });
    this.#rest(true);
    let noticed = false;
    for (let writes = 0; writes < WRITES_MAX && !noticed; writes += 1) {
      noticed = full.isDiskFull();
      const what = `a write to be acknowledged although the disk of node ${full.nodeId} is full`;
      const valueBytes = Math.ceil(swarm.segmentBytes / WRITES_PER_SEGMENT);
      if (!this.#demandWrite(what, valueBytes)) return false;
    }
    if (noticed) counts.add("writes went on beside a full disk");
    full.disk.setFault(NO_DISK_FAULT);
    return true;
  }

  #rest(resting: boolean): void {
    const { clients, lockUsers } = this.#ports;
    clients.rest(resting);
    lockUsers.rest(resting);
  }

  #demandWrite(what: string, valueBytes = 0): boolean {
    let acknowledged = false;
    this.#ports.clients.probe(idsOf(this.healed), () => (acknowledged = true), valueBytes);
    return this.#demand("progress", what, () => acknowledged);
  }

  /** Checks that the healed members reach the same state. The workloads must be stopped first. */
  demandConvergence(): void {
    const { clients, checker, chain } = this.#ports;
    const members = (): readonly VirtualProcess[] => membersAmong(this.healed, chain.committed);
    let probedIndex = 0;
    clients.probe(idsOf(this.healed), (index) => (probedIndex = index));
    const haveApplied = (): boolean =>
      members().every((process) => process.appliedIndex() >= checker.commitIndex);
    const what = "every healed node to have applied the last write";
    const isMet = (): boolean => probedIndex > 0 && haveApplied();
    if (this.#demand("convergence", what, isMet)) this.#demandSameState(members());
  }

  /** Checks that every watch catches up with the last revision. */
  demandEvents(watchers: Watchers): void {
    const members = membersAmong(this.healed, this.#ports.chain.committed);
    const what = "every watch to catch up";
    this.#demand("progress", what, () => watchers.haveHeardAll(idsOf(members)));
  }

  /** Restarts a removed node and checks that it learns of its removal. */
  demandFarewell(): void {
    const { chain, counts, fleet, network, log } = this.#ports;
    const members = membersAmong(this.healed, chain.committed);
    const returning = fleet.all.findLast(
      ({ nodeId, disk, stranger, configuration: { configuration } }) =>
        chain.hasLeft(nodeId) && !stranger && !disk.rotten && isMember(configuration, nodeId),
    );
    if (returning === undefined) return;
    const { nodeId } = returning;
    log?.(`removed node ${nodeId} restarts`);
    network.heal(idsOf([...members, returning]));
    returning.comeBack();
    // The node can prove its former membership only if it knows a current member's directory ID.
    const isKnown = ({ configuration }: RaftStatus): boolean =>
      !isMember(configuration, nodeId) ||
      members.every(
        (member) =>
          configuration.identities?.directories[member.nodeId] !== member.disk.directoryId,
      );
    const what = `node ${nodeId} to learn that it was removed`;
    let reported = false;
    this.#demand("progress", what, () => {
      const status = returning.running?.node.status();
      if (status === undefined) return false;
      reported = status.exclusion === "removed";
      return reported || isKnown(status);
    });
    if (reported) counts.add("told that it was removed");
  }

  #demandSameState(core: readonly VirtualProcess[]): void {
    const { oracle, checker } = this.#ports;
    const expected = oracle.stateText();
    const first = snapshotFingerprintOf(core[0]?.running);
    for (const process of core) {
      const found = stateTextOf(process.running);
      const snapshot = snapshotFingerprintOf(process.running);
      if (found === expected && snapshot === first) continue;
      const explanation =
        found === expected
          ? `node ${process.nodeId} produces a snapshot of ${snapshot}, ` +
            `but node ${core[0]?.nodeId} produces one of ${first}`
          : `node ${process.nodeId} has ${found}, but the reference model has ${expected}`;
      checker.report({ invariant: "convergence", explanation, nodeIds: [process.nodeId] });
      return;
    }
  }

  #demand(invariant: "progress" | "convergence", what: string, isMet: () => boolean): boolean {
    const core = this.healed;
    const { swarm, timeline, checker, counts, runUntil } = this.#ports;
    const patience = swarm.preVote ? 1 : PATIENCE_WITHOUT_PRE_VOTES;
    const boundUs = PROGRESS_BOUND_ELECTIONS * patience * swarm.electionTicksMax * swarm.tickUs;
    let deadlineUs = timeline.nowUs() + boundUs;
    const restUs = timeline.nowUs() + REST_AFTER_ELECTIONS * swarm.electionTicksMax * swarm.tickUs;
    let { commitIndex } = checker;
    for (let queueBounds = 0; !isMet();) {
      if (!runUntil(timeline.nowUs() + POLL_US)) return false;
      if (timeline.nowUs() >= restUs) this.#rest(true);
      if (timeline.nowUs() < deadlineUs) continue;
      if (queueBounds < QUEUE_BOUNDS_MAX && checker.commitIndex > commitIndex) {
        counts.add("clients waited for a queue");
        queueBounds += 1;
        deadlineUs += boundUs;
        commitIndex = checker.commitIndex;
        continue;
      }
      if (isStuckByRaft(core)) {
        counts.add("nobody who was healed can be elected");
        return false;
      }
      const grantedMs = (boundUs * (1 + queueBounds)) / 1000;
      checker.report({
        invariant,
        explanation:
          `expected ${what} within ${grantedMs} ms of healing, but: ` +
          core.map(describe).join("; "),
        nodeIds: idsOf(core),
      });
      return false;
    }
    this.#rest(false);
    return true;
  }
}

function idsOf(processes: readonly VirtualProcess[]): readonly number[] {
  return processes.map(({ nodeId }) => nodeId);
}

/**
 * Returns true if all processes run but Raft's rules let none win an election, which is no
 * violation.
 */
function isStuckByRaft(core: readonly VirtualProcess[]): boolean {
  const statuses = core.flatMap((process) => process.running?.node.status() ?? []);
  return statuses.length === core.length && !canElect(statuses);
}

/** Formats the store's contents on one line. Returns null if the node is down or the read fails. */
function stateTextOf(running: RunningNode | null): string | null {
  const all = new Uint8Array(1);
  const said = running?.kv.range({ kind: "range", key: all, rangeEnd: all });
  if (said?.ok !== true) return null;
  const { revision, kvs } = said.response;
  const rows = kvs.map(({ key, value }) => `${asciiOf(key)}=${asciiOf(value)}`);
  return `revision ${revision}: ${rows.join(", ")}`;
}

/** Returns the size and hash of the state machine's snapshot, which must be equal on every node. */
function snapshotFingerprintOf(running: RunningNode | null | undefined): string {
  let total = 0;
  let hash = 0;
  for (const piece of running?.machine.snapshot() ?? []) {
    total += piece.length;
    hash = (Math.imul(hash, 31) + fingerprintOf(piece)) | 0;
  }
  return `${total} bytes, ${(hash >>> 0).toString(16)}`;
}

/** Summarizes a node's status for a violation report. */
function describe({ nodeId, health, running }: VirtualProcess): string {
  if (running === null) return `node ${nodeId} ${health}`;
  const status = running.node.status();
  return (
    `node ${nodeId} ${health}, ${status.role} of term ${status.term}, leader ` +
    `${status.leaderId}, last ${status.lastIndex}, commit ${status.commitIndex}, ` +
    `applied ${status.appliedIndex}, durable ${status.durableIndex}`
  );
}
