/** The voters of a ledger's healed cluster, as the final checks use them that disturb its leader. */
import { encodeValue } from "@raftarium/state-machine";
import { StateMachineService } from "@raftarium/protocol/machine";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import type { RunContext } from "../clients/run-context.ts";
import { EmbeddedClients } from "../custom/embedded-clients.ts";
import type { HealedMembers } from "../custom/hosted-machine.ts";

export class HealedVoters {
  readonly running: readonly VirtualProcess[];
  /** The number of all voters, including those that were not healed. */
  readonly count: number;
  readonly majority: number;
  /** True if the voters can replace a leader, and a single one cannot depose it. */
  readonly canReplaceLeader: boolean;
  readonly #run: RunContext;
  readonly #healed: HealedMembers;
  readonly #clients: EmbeddedClients;

  constructor(run: RunContext, healed: HealedMembers) {
    const { voters, votersOutgoing } = run.chain.committed.configuration;
    const { preVote, checkQuorum } = run.swarm;
    this.running = healed.members().filter(({ nodeId }) => voters.includes(nodeId));
    this.count = voters.length;
    this.majority = Math.floor(voters.length / 2) + 1;
    const isStable = preVote && checkQuorum !== false && votersOutgoing.length === 0;
    this.canReplaceLeader = isStable && this.running.length > this.majority;
    [this.#run, this.#healed, this.#clients] = [run, healed, new EmbeddedClients(run, true)];
  }

  get leader(): VirtualProcess | undefined {
    return this.running.find((process) => process.isLeader());
  }

  /** Proposes a command as an embedding program does. */
  propose(id: number, process: VirtualProcess, timeoutUs: number, onResponse?: () => void): void {
    const message = { command: encodeValue({ id, amount: 1 }) };
    const { propose: method } = StateMachineService.method;
    const request = { kind: "proposal", action: "propose", method, message } as const;
    this.#clients.callPatiently(request, process, timeoutUs / 1000, onResponse);
  }

  /** Runs the simulation until a condition holds. Returns false if it does not, or if a voter has moved. */
  expect(description: string, isMet: () => boolean, extraUs: number): boolean {
    // A waiting copy replaces a blocked voter. The original then exits, with its caller and its tolerance.
    const hasMoved = (): boolean => this.running.some(({ isCopy }) => isCopy);
    if (!this.#healed.expect(description, () => hasMoved() || isMet(), extraUs)) return false;
    if (hasMoved()) this.#run.counts.add("slow commands: blocked voter replaced by its copy");
    return !hasMoved();
  }

  wait(durationUs: number): boolean {
    const { timeline } = this.#run;
    const endUs = timeline.nowUs() + durationUs;
    return this.expect("the time to pass", () => timeline.nowUs() >= endUs, durationUs);
  }

  /** Pauses the leader until another voter has replaced it. */
  expectFailover(cause: string): boolean {
    const { leader } = this;
    leader?.pause();
    const isReplaced = (): boolean =>
      this.running.some((each) => each !== leader && each.isLeader());
    const isMet = this.expect(`a failover of the usual speed after ${cause}`, isReplaced, 0);
    leader?.resume();
    return isMet;
  }

  fail(explanation: string): void {
    const nodeIds = this.running.map(({ nodeId }) => nodeId);
    this.#run.checker.report({ invariant: "progress", explanation, nodeIds });
  }
}
