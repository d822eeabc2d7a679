/**
 * Checks that each client is served while a minority stays cut off, stalled, full or slow. Watches
 * and a lock waiter are attached to that minority, and leave only as a real client would.
 */
import { CUT, NO_DISK_FAULT } from "@raftarium/faults";
import { queueRange } from "@raftarium/kv";
import { LINK_BYTES_PER_SECOND_MIN } from "@raftarium/node";
import { acquireLock, spawn, type AcquiredLock } from "@raftarium/client-core";
import { createController } from "@raftarium/sim-environment/base/controller";
import { encodeAscii } from "@raftarium/sim-environment/base/text";
import { VirtualClient } from "@raftarium/sim-environment/clients/virtual-client";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import type { WatchWorkload } from "../clients/watch-workload.ts";
import { describeProcess } from "./describe-process.ts";
import { containsVoterMajority, membersAmong, requiredConfigurations } from "./healing.ts";
import { idsOf, type LivenessPhase, type LivenessPorts } from "./liveness.ts";

const FAULTS = [
  "is cut off",
  "cannot send",
  "has a stalled disk",
  "has a full disk",
  "has a slow link",
] as const;
/** The client guide promises service within 15 s, which is three default request timeouts. */
const BOUND_REQUEST_TIMEOUTS = 3;
/** These writes fill most replication windows and WAL segments, and a slow link for 40 s. */
const WRITE_COUNT = 32;
const VALUE_BYTES = 2000;
const POLL_US = 50_000;
const LOCK = encodeAscii("degraded");

type DegradedPorts = Omit<LivenessPorts, "lockWorkload"> & { readonly watches: WatchWorkload };

export class DegradedMinority {
  readonly #run: DegradedPorts;
  readonly #phase: LivenessPhase;
  #holder: AcquiredLock | null = null;
  /** The number of clients that have not yet had the lock. */
  #unservedCount = 0;

  constructor(run: DegradedPorts, phase: LivenessPhase) {
    this.#run = run;
    this.#phase = phase;
  }

  /** The workloads must be stopped first. */
  check(): void {
    const { fleet, chain, rng, swarm, watches, counts } = this.#run;
    const members = this.#phase.members();
    const required = requiredConfigurations(members, chain.committed);
    const others = (one: VirtualProcess) => members.filter((member) => member !== one);
    const victim = rng
      .shuffled(members)
      .find((one) => containsVoterMajority(others(one), required));
    const healthy = victim === undefined ? members : others(victim);
    // A paused node is left out, because the simulated watches send no pings.
    const degraded = membersAmong(fleet.all, chain.committed).filter(
      (one) => !healthy.includes(one) && one.health === "running" && !one.isImpostor,
    );
    if (degraded.length === 0) return;
    const hasLock = victim !== undefined && swarm.lockUserCount > 0;
    if (hasLock && ![healthy[0]!, victim, healthy[0]!].every((one, at) => this.#enqueue(one, at)))
      return;
    watches.moveTo(idsOf(degraded));
    if (victim !== undefined) this.#degrade(victim);
    for (let count = 0; count < (victim === undefined ? 1 : WRITE_COUNT); count += 1)
      if (!this.#phase.checkWrite("a write without the minority", VALUE_BYTES, healthy)) return;
    if (this.#holder !== null) spawn(this.#holder.lease.revoke());
    const timeoutUs = 1000 * healthy[0]!.running!.server().host.requestTimeoutMs();
    const boundUs = BOUND_REQUEST_TIMEOUTS * timeoutUs + this.#phase.boundUs;
    const findUnserved = (): string | null => {
      if (!watches.areCaughtUp(idsOf(healthy), idsOf(degraded))) return "every watch to catch up";
      return this.#unservedCount > 0 ? "every lock waiter to get its turn" : null;
    };
    if (this.#expectService(findUnserved, boundUs, degraded))
      counts.add("clients were served beside a degraded minority");
  }

  /** Queues a client of the library at a node. Every client but the first releases the lock at once. */
  #enqueue(first: VirtualProcess, position: number): boolean {
    const client = new VirtualClient(this.#run, `waiter ${position}`);
    const call = client.createCaller({}, first.nodeId, this.#phase.members());
    const ports = { timers: client.timers, call, createController };
    this.#unservedCount += 1;
    spawn(acquireLock(ports, LOCK, null, { timeoutMs: Infinity }), (turn) => {
      if (turn.outcome !== "ok") return;
      this.#unservedCount -= 1;
      if (position === 0) this.#holder = turn.value;
      else spawn(turn.value.lease.revoke());
    });
    const isQueued = (): boolean => {
      const found = first.running?.kv.range({ kind: "range", ...queueRange(LOCK) });
      return this.#holder !== null && found?.ok === true && found.response.count > position;
    };
    return this.#phase.expect("a client to join the queue of a lock", isQueued, 0);
  }

  #degrade({ nodeId, disk }: VirtualProcess): void {
    const { rng, network, log } = this.#run;
    const fault = rng.pick(FAULTS);
    log?.(`node ${nodeId} ${fault}`);
    if (fault === "has a stalled disk") return disk.setFault({ ...NO_DISK_FAULT, hangs: true });
    if (fault === "has a full disk") return disk.setFault({ ...NO_DISK_FAULT, full: true });
    for (const other of idsOf(this.#phase.members()).filter((id) => id !== nodeId)) {
      if (fault === "has a slow link") network.throttle(other, nodeId, LINK_BYTES_PER_SECOND_MIN);
      else network.addFaults([{ ...CUT, source: nodeId, target: other }]);
      if (fault === "is cut off") network.addFaults([{ ...CUT, source: other, target: nodeId }]);
    }
  }

  /** Unlike the liveness phase's, this deadline is not extended while a backlog shrinks. */
  #expectService(
    findUnserved: () => string | null,
    boundUs: number,
    degraded: readonly VirtualProcess[],
  ): boolean {
    const { timeline, checker, runUntil } = this.#run;
    const deadlineUs = timeline.nowUs() + boundUs;
    for (;;) {
      const unserved = findUnserved();
      if (unserved === null) return true;
      if (timeline.nowUs() >= deadlineUs) {
        const explanation =
          `expected ${unserved} within ${boundUs / 1000} ms, beside a degraded minority: ` +
          degraded.map(describeProcess).join("; ");
        checker.report({ invariant: "progress", explanation, nodeIds: idsOf(degraded) });
        return false;
      }
      if (!runUntil(timeline.nowUs() + POLL_US)) return false;
    }
  }
}
