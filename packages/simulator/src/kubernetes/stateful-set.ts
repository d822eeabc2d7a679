/**
 * Runs the cluster as a StatefulSet that is scaled, and whose pods are killed, lose their volumes and
 * restart with edited files. Once these faults end, the voters must be exactly the pods.
 */
import { membershipOf } from "@raftarium/node";
import { membersOf } from "@raftarium/raft";
import type { FaultKind, Swarm } from "@raftarium/sim-environment/base/swarm-settings";
import { addressOf, NODE_ID_LIMIT } from "@raftarium/sim-environment/environment/fleet";
import type { RunContext } from "../clients/run-context.ts";
import { containsVoterMajority, requiredConfigurations } from "../fuzz/healing.ts";
import { VirtualPod } from "./virtual-pod.ts";
import { FAULT_KIND_DESCRIPTORS } from "../fuzz/fault-kinds.ts";

const RECONCILE_US = 50_000;
/** The probability of a fault in each reconciliation interval. */
const FAULT_RATE = 0.1;
/** The probability in each interval that the grace period of a scaled-down pod ends. */
const KILL_RATE = 0.2;
/** The share of the runs in which one founder misses the founding, if the others are a majority. */
const BLANK_FOUNDER_RATE = 0.25;
const EXTRA_PODS = 2;
const CONVERGENCE_US_MAX = 120_000_000;

/** In a StatefulSet, only the pods change the membership. */
const isKept = ({ kind }: { readonly kind: FaultKind }): boolean =>
  FAULT_KIND_DESCRIPTORS[kind].needsOperator !== true;

export function overridesForStatefulSet({ faults, triggers }: Swarm): Partial<Swarm> {
  return { faults: faults.filter(isKept), triggers: triggers.filter(isKept), editsFiles: false };
}

export class VirtualStatefulSet {
  readonly #run: RunContext;
  readonly #pods: readonly VirtualPod[];
  #peers: { id: number; address: string }[];
  #replicas: number;
  #phase: "faulty" | "healed" | "stopped" = "faulty";

  constructor(run: RunContext, rng: RunContext["rng"]) {
    this.#run = { ...run, rng };
    this.#peers = run.fleet.all.map(({ nodeId }) => ({ id: nodeId, address: addressOf(nodeId) }));
    this.#replicas = this.#peers.length;
    const length = this.#replicas + EXTRA_PODS;
    this.#pods = Array.from({ length }, (_, at) => new VirtualPod(run, at + 1));
    if (this.#replicas >= 3 && rng.happens(BLANK_FOUNDER_RATE)) {
      rng.pick(this.#pods.slice(0, this.#replicas)).missFounding();
    }
    run.timeline.after(RECONCILE_US, () => this.#step());
  }

  /** Ends all faults, scales up and then down, and reports a violation unless the voters follow. */
  checkConvergence(runUntil: (untilUs: number) => boolean): boolean {
    const { timeline, checker, network, rng } = this.#run;
    this.#phase = "healed";
    network.heal(Array.from({ length: NODE_ID_LIMIT }, (_, nodeId) => nodeId));
    for (const replicas of [this.#pods.length, rng.integer(1, this.#pods.length)]) {
      this.#scale(replicas);
      const deadlineUs = timeline.nowUs() + CONVERGENCE_US_MAX;
      while (!this.#hasConverged()) {
        if (!runUntil(timeline.nowUs() + RECONCILE_US)) return false;
        if (timeline.nowUs() < deadlineUs) continue;
        const found = this.#pods.map(describePod).join("; ");
        const explanation = `expected the first ${replicas} pods to be the voters, but: ${found}`;
        checker.report({ invariant: "convergence", explanation, nodeIds: [] });
        return false;
      }
    }
    this.#phase = "stopped";
    for (const pod of this.#pods.slice(this.#replicas)) pod.kill();
    return true;
  }

  #hasConverged(): boolean {
    const { index, configuration } = this.#run.chain.committed;
    const isVoter = ({ node, state }: VirtualPod): boolean =>
      state === "running" &&
      node?.configuration.index === index &&
      configuration.voters.includes(node.nodeId);
    return (
      membersOf(configuration).length === this.#replicas &&
      this.#pods.slice(0, this.#replicas).every(isVoter)
    );
  }

  #step(): void {
    if (this.#phase === "stopped") return;
    const { rng, timeline } = this.#run;
    const isFaulty = this.#phase === "faulty";
    for (const pod of rng.shuffled(this.#pods)) {
      if (pod.pod.ordinal <= this.#replicas) {
        if (pod.state === "absent") pod.start(this.#peers);
      } else if (pod.state === "joining" || (isFaulty && rng.happens(KILL_RATE))) pod.kill();
      if (!isFaulty && pod.state === "running") pod.node?.revive();
      pod.reconcile({ spec: { replicas: this.#replicas, ordinals: { start: 1 } } });
    }
    if (isFaulty && rng.happens(FAULT_RATE)) this.#injectFault();
    timeline.after(RECONCILE_US, () => this.#step());
  }

  #scale(replicas: number): void {
    this.#replicas = replicas;
    this.#run.log?.(`the StatefulSet is scaled to ${replicas} pods`);
  }

  #injectFault(): void {
    const { rng, chain, fleet, counts, log } = this.#run;
    // A long run must not exhaust the node ids.
    if (fleet.all.length * 2 > NODE_ID_LIMIT) return;
    const fault = rng.pick(["scaled", "scaled", "volume lost", "file edited"] as const);
    if (fault === "scaled") this.#scale(rng.integer(0, this.#pods.length));
    else if (fault === "file edited") {
      // The founding ends when each founder has recorded its id.
      if (this.#pods.some(({ node, known }) => node !== null && known === null)) return;
      this.#peers = [rng.pick(this.#peers)];
      log?.(`all pods restart with a file that lists only ${this.#peers[0]!.address}`);
      for (const pod of this.#pods) pod.kill();
    } else {
      const victim = rng.pick(this.#pods);
      const survivors = this.#pods.flatMap((pod) =>
        pod === victim || pod.isBlank ? [] : (pod.node ?? []),
      );
      if (!containsVoterMajority(survivors, requiredConfigurations(fleet.all, chain.committed)))
        return;
      log?.(`pod ${victim.pod.name} loses its volume`);
      victim.loseVolume();
    }
    counts.add(`StatefulSet: ${fault}`);
  }
}

function describePod({ pod, node, state }: VirtualPod): string {
  const status = node?.running?.node.status();
  if (status === undefined) return `${pod.name} is ${state}`;
  return `${pod.name} is node ${status.id} (${membershipOf(status)}, ${status.role}) with the voters ${status.configuration.voters.join()}`;
}
