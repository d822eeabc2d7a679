/**
 * The second phase of a run: a random majority is healed, and only that, and what Raft promises to a
 * majority is demanded of it.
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

/** A healed majority must commit within so many longest election timeouts, if Raft lets it. */
export const PROGRESS_BOUND_ELECTIONS = 20;
/**
 * Without pre-votes it may take longer: who has yet to hear that it was left behind by a change of the
 * members raises its term as often as those who could win (thesis, 4.2.3 and 9.6).
 */
const PATIENCE_WITHOUT_PRE_VOTES = 5;
/**
 * After so many nobody asks for anything more meanwhile: it may have been more than these disks and
 * windows can do.
 */
const REST_AFTER_ELECTIONS = 5;
/** So often the bound is granted anew to those who commit, but have too much to commit. */
const QUEUE_BOUNDS_MAX = 5;
const POLL_US = 10_000;
/** Of the runs in which that is fair, so many fill the leader's disk. */
const FULL_DISK_SHARE = 0.4;
/** Writes that fill a segment of the log, and as many at most until a full disk is noticed. */
const WRITES_PER_SEGMENT = 4;
const WRITES_MAX = 4 * WRITES_PER_SEGMENT;

export interface SecondPhasePorts extends Run {
  readonly clients: Clients;
  readonly lockUsers: LockUsers;
  /** Runs to that time. False: a promise was broken on the way, and the run is over. */
  readonly runUntil: (untilUs: number) => boolean;
}

export class SecondPhase {
  readonly #ports: SecondPhasePorts;
  /** Nobody before `heal`. */
  healed: readonly VirtualProcess[] = [];

  constructor(ports: SecondPhasePorts) {
    this.#ports = ports;
  }

  /**
   * Mends a random majority; what is wrong with the others, and between, stays wrong. False: too many
   * disks are lost for good.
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
    log?.(`healed: nodes ${coreIds.join(", ")}, and only these`);
    for (const { nodeId, retired } of fleet.all) {
      if (!retired && !coreIds.includes(nodeId)) this.#shutOut(nodeId, coreIds);
    }
    return true;
  }

  /**
   * Outside of the core: heard by it, or hearing it, or neither; never a whole link. Who is heard but
   * hears nobody asks for votes forever, and without pre-votes gets them (thesis, 9.6): then there
   * is none such.
   */
  #shutOut(outsider: number, coreIds: readonly number[]): void {
    const { swarm, chance, network, fleet, log } = this.#ports;
    const speaks = chance.happens(0.3) && swarm.preVote;
    // Asks more often than the others wait: if that put their elections off, there would be none.
    if (speaks && !swarm.leaseReads) fleet.find(outsider)?.setClockRate(2);
    const hears = !speaks && chance.happens(0.5);
    const what = speaks ? "is heard but hears nothing" : hears ? "only hears" : "is cut off";
    log?.(`node ${outsider} ${what}`);
    for (const nodeId of coreIds) {
      if (!speaks) network.addFaults([{ ...CUT, source: outsider, target: nodeId }]);
      if (!hears) network.addFaults([{ ...CUT, source: nodeId, target: outsider }]);
    }
  }

  /**
   * The healed nodes must acknowledge a fresh write. Then the leader's disk fills up, if the others are
   * a majority: writes go on, before it is noticed and after; and there is room again. False: it was
   * not so, or another promise was broken meanwhile.
   */
  demandProgress(): boolean {
    const { chain, chance, counts, log, swarm } = this.#ports;
    const core = this.healed;
    if (!this.#demandWrite("a fresh write acknowledged")) return false;
    const full = core.find((process) => process.isLeader());
    const others = core.filter((process) => process !== full);
    const hasRoom = areMajority(others, requiredOf(core, chain.committed));
    if (!chance.happens(FULL_DISK_SHARE) || full === undefined || !hasRoom) return true;
    log?.(`the disk of node ${full.nodeId}, which leads, is full`);
    full.disk.setFault({ ...NO_DISK_FAULT, full: true });
    this.#rest(true);
    let noticed = false;
    for (let writes = 0; writes < WRITES_MAX && !noticed; writes += 1) {
      noticed = full.isDiskFull();
      const what = `a write acknowledged though the disk of node ${full.nodeId} is full`;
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

  /** To be demanded when nobody asks for anything more. */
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

  /** Whoever watches keys must hear of all that was written. */
  demandEvents(watchers: Watchers): void {
    const members = membersAmong(this.healed, this.#ports.chain.committed);
    const what = "every watch to have heard of all that was written";
    this.#demand("progress", what, () => watchers.haveHeardAll(idsOf(members)));
  }

  /** Somebody who was removed comes back, and must get to know it: from then on it takes no part. */
  demandFarewell(): void {
    const { chain, counts, fleet, network, log } = this.#ports;
    const members = membersAmong(this.healed, chain.committed);
    const returning = fleet.all.findLast(
      ({ nodeId, disk, stranger, configuration: { configuration } }) =>
        chain.hasLeft(nodeId) && !stranger && !disk.rotten && isMember(configuration, nodeId),
    );
    if (returning === undefined) return;
    const { nodeId } = returning;
    log?.(`node ${nodeId}, which was removed, comes back`);
    network.heal(idsOf([...members, returning]));
    returning.comeBack();
    // Only who names one of their directories can prove that it was a member beside them.
    const isKnown = ({ configuration }: RaftStatus): boolean =>
      !isMember(configuration, nodeId) ||
      members.every(
        (member) =>
          configuration.identities?.directories[member.nodeId] !== member.disk.directoryId,
      );
    const what = `node ${nodeId} to know that it was removed`;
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
          ? `node ${process.nodeId} makes a snapshot of ${snapshot}, ` +
            `but node ${core[0]?.nodeId} one of ${first}`
          : `node ${process.nodeId} has ${found}, but the committed log makes ${expected}`;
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

/** All of them run, and Raft lets none be elected: that breaks no promise. */
function isStuckByRaft(core: readonly VirtualProcess[]): boolean {
  const statuses = core.flatMap((process) => process.running?.node.status() ?? []);
  return statuses.length === core.length && !canElect(statuses);
}

/** The whole state in a line; null: it could not be read, or the node does not run. */
function stateTextOf(running: RunningNode | null): string | null {
  const all = new Uint8Array(1);
  const said = running?.kv.range({ kind: "range", key: all, rangeEnd: all });
  if (said?.ok !== true) return null;
  const { revision, kvs } = said.response;
  const rows = kvs.map(({ key, value }) => `${asciiOf(key)}=${asciiOf(value)}`);
  return `revision ${revision}: ${rows.join(", ")}`;
}

/** Of the state machine's snapshot, which must be the same bytes on every node. */
function snapshotFingerprintOf(running: RunningNode | null | undefined): string {
  let total = 0;
  let hash = 0;
  for (const piece of running?.machine.snapshot() ?? []) {
    total += piece.length;
    hash = (Math.imul(hash, 31) + fingerprintOf(piece)) | 0;
  }
  return `${total} bytes, ${(hash >>> 0).toString(16)}`;
}

/** In a few words, for people. */
function describe({ nodeId, health, running }: VirtualProcess): string {
  if (running === null) return `node ${nodeId} ${health}`;
  const status = running.node.status();
  return (
    `node ${nodeId} ${health}, ${status.role} of term ${status.term}, leader ` +
    `${status.leaderId}, last ${status.lastIndex}, commit ${status.commitIndex}, ` +
    `applied ${status.appliedIndex}, durable ${status.durableIndex}`
  );
}
