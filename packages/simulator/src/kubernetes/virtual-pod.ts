/** Performs the I/O of `raftarium node --kubernetes` around the production code's decisions. */
import {
  nextJoinStep,
  nextLeaveStep,
  nextPodStep,
  planPodStart,
  podRecord,
  shouldRemainMember,
  silentPods,
  type Pod,
  type PodMembership,
  type PodSettings,
  type StatefulSet,
} from "@raftarium/services/pod-membership";
import { membersOf, type ConfigurationChange } from "@raftarium/raft";
import { addressOf, leaderOf } from "@raftarium/sim-environment/environment/fleet";
import {
  loadFounders,
  NO_FOUNDING_FILES,
} from "@raftarium/sim-environment/environment/founding-files";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import type { RunContext } from "../clients/run-context.ts";

type Peers = PodSettings["peers"];

export class VirtualPod {
  readonly pod: Pod;
  /** The node whose data is in the pod's volume, or null if the volume is empty. */
  node: VirtualProcess | null;
  /** The content of `member.json`. */
  known: PodMembership | null = null;
  /** True if the node in the volume has never taken part in the cluster. */
  isBlank = false;
  state: "absent" | "joining" | "running" = "absent";
  readonly #run: RunContext;
  #peers: Peers = [];
  #hasRequestedAddition = false;
  /** Changes at each exit and each response, so that the pod ignores responses to older requests. */
  #epoch = 0;

  constructor(run: RunContext, ordinal: number) {
    this.#run = run;
    this.pod = { name: addressOf(ordinal), set: "node", ordinal, address: addressOf(ordinal) };
    this.node = run.fleet.find(ordinal) ?? null;
  }

  /** Leaves the volume of a founder that ran with the default settings, and reached no other pod. */
  missFounding(): void {
    const node = this.node!;
    const blank = {
      hardState: { term: 0, votedFor: null, commitIndex: 0 },
      snapshot: null,
      entries: [],
    };
    node.file = { ...node.file, bootstrap: true };
    node.founders = loadFounders(node.file, NO_FOUNDING_FILES, blank).files;
    this.isBlank = true;
    this.kill();
  }

  /** Starts the container with these `peers` in its file. */
  start(peers: Peers): void {
    const file = { peers, join: false, bootstrap: false };
    const volume = this.node === null ? "empty" : this.isBlank ? "blank" : "used";
    const plan = planPodStart(this.pod, file, this.known, volume);
    this.#hasRequestedAddition = false;
    this.state = plan.kind === "join" ? "joining" : "running";
    if (plan.kind === "join") return;
    const { id, ...settings } = plan.settings;
    const node = this.#run.fleet.join(id);
    if (node !== this.node && node.incarnation > 0) {
      const explanation = `pod ${this.pod.name} starts as node ${id} without that node's data`;
      return this.#run.checker.report({
        invariant: "configuration chain",
        explanation,
        nodeIds: [id],
      });
    }
    this.node = node;
    this.#peers = settings.peers;
    node.address = this.pod.address;
    const entries = Object.fromEntries(settings.peers.map((peer) => [peer.id, peer.address]));
    node.file = { ...settings, peers: entries };
    node.retired = false;
    node.start();
  }

  kill(): void {
    this.state = "absent";
    this.#epoch += 1;
    this.node?.retire();
  }

  loseVolume(): void {
    this.kill();
    this.node = null;
    this.isBlank = false;
    this.known = null;
  }

  reconcile(set: StatefulSet): void {
    if (this.state === "joining") return this.#list((members) => this.#join(members));
    if (this.node?.health !== "running") return;
    const status = this.node.running!.node.status();
    this.known = podRecord(this.pod, status, this.known, this.#peers);
    for (const { nodeId, ordinal } of silentPods(status, this.pod)) {
      if (!shouldRemainMember(ordinal, set)) this.#change({ kind: "remove", nodeId });
    }
    if (!shouldRemainMember(this.pod.ordinal, set))
      return this.#list((members) => this.#leave(members));
    const perform = (members?: Peers): void => {
      const step = nextPodStep(
        status,
        members?.map(({ id }) => id),
      );
      if (step === "list") this.#list(perform);
      if (step === "promote") this.#change({ kind: "promote", nodeId: status.id });
      if (step === "warn") this.#followWarning(status.id);
      if (step === "rejoin") this.#forget();
    };
    perform();
  }

  #leave(members: Peers): void {
    if (this.node?.health !== "running") return;
    const { nodeId, running } = this.node;
    const step = nextLeaveStep(this.pod.address, running!.node, members);
    if (step === "remove") return this.#change({ kind: "remove", nodeId });
    if (step === "keep") return this.kill();
    if (this.#run.chain.wasRemoved(nodeId)) return this.#forget();
    const explanation = `pod ${this.pod.name} discards the data of member ${nodeId}`;
    this.#run.checker.report({ invariant: "configuration chain", explanation, nodeIds: [nodeId] });
  }

  #forget(): void {
    this.known = { id: null };
    this.kill();
  }

  /** Deletes the volume, as the pod's warning tells the operator to do. */
  #followWarning(nodeId: number): void {
    const { chain, checker, counts } = this.#run;
    counts.add("StatefulSet: volume of a removed voter deleted");
    if (chain.wasRemoved(nodeId)) return this.loseVolume();
    const explanation = `pod ${this.pod.name} asks to delete the volume of member ${nodeId}`;
    checker.report({ invariant: "configuration chain", explanation, nodeIds: [nodeId] });
  }

  #join(members: Peers): void {
    const { address, name } = this.pod;
    const step = nextJoinStep(address, members, this.#hasRequestedAddition);
    if (step.kind === "remove") return this.#change({ kind: "remove", nodeId: step.id });
    if (step.kind === "start") {
      this.#run.log?.(`pod ${name} joins as node ${step.id}`);
      this.loseVolume();
      this.known = { id: step.id, peers: members.filter(({ id }) => id !== step.id) };
      return this.start(members);
    }
    this.#hasRequestedAddition = true;
    const addresses = leaderOf(this.#run.fleet)?.configuration.configuration.addresses;
    if (addresses === undefined || Object.values(addresses).includes(address)) return;
    const nodeId = Math.max(...Object.keys(addresses).map(Number)) + 1;
    this.#change({ kind: "add-learner", nodeId, address });
  }

  /** Reads the members linearizably. A read that fails has no response. */
  #list(onMembers: (members: Peers) => void): void {
    const { fleet, timeline } = this.#run;
    const epoch = this.#epoch;
    leaderOf(fleet)?.inside(({ node }) =>
      node.read(({ kind }) => {
        if (kind !== "ready") return;
        const configuration = node.configuration("committed");
        timeline.soon(() => {
          if (epoch !== this.#epoch) return;
          this.#epoch += 1;
          onMembers(
            membersOf(configuration).map((id) => ({ id, address: configuration.addresses[id]! })),
          );
        });
      }),
    );
  }

  #change(change: Exclude<ConfigurationChange, { kind: "replace" }>): void {
    const { fleet, counts } = this.#run;
    const leader = leaderOf(fleet);
    // A busy leader checks the request when it gets to it, and a voter may be lost by then.
    leader?.inside(({ node }) => {
      // The server refuses a change unless a majority of the resulting voters is running.
      const voters = leader.configuration.configuration.voters.filter((id) => id !== change.nodeId);
      if (change.kind === "promote") voters.push(change.nodeId);
      if (voters.filter((id) => fleet.isUsable(id)).length * 2 <= voters.length) return;
      node.changeConfiguration(change, ({ kind }) => {
        if (kind === "applied") counts.add(`membership: ${change.kind}`);
      });
    });
  }
}
