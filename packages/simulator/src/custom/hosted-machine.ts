/**
 * Runs the real `Replica` and `ReplicaCoordinator` on the simulated nodes, with virtual clocks and
 * peers. A scenario supplies the state machine, acts as the operator, and checks the outcome.
 */
import { PEER_TIMEOUT_MS, Replica, ReplicaCoordinator, isSessionNotice } from "@raftarium/node";
import type { ReplicaNode, ReplicaPeer, Reply, StateMachine } from "@raftarium/node";
import type { CustomMachineHost, HostedCoordinator, HostedMachine } from "../base/environment.ts";
import type { Rng } from "../base/rng.ts";
import type { RunContext } from "../clients/run-context.ts";
import type { VirtualProcess } from "../environment/process.ts";

/** The real server ticks its coordinator about once per heartbeat. */
const TICKS_PER_STEP = 4;

/** One incarnation of a node. */
export interface ReplicaProcess extends CustomMachineHost {
  readonly machine: StateMachine;
  readonly replica: Replica;
  readonly node: ReplicaNode;
  readonly coordinator: ReplicaCoordinator;
}

export interface HealedMembers {
  members(): readonly VirtualProcess[];
  /** Runs the simulation until a condition holds. Returns false if it does not in time. */
  expect(description: string, isMet: () => boolean, extraUs: number): boolean;
}

export interface MachineScenario {
  /** Schedules the operator's actions. */
  start(run: RunContext, hosts: ReplicaHosts): void;
  createMachine(host: CustomMachineHost): { machine: StateMachine; isDefined: boolean };
  onStarted(process: ReplicaProcess): void;
  /** Is called when a leader gives a client the result of a command. */
  onResult?(process: ReplicaProcess, command: Uint8Array, index: number, result: Uint8Array): void;
  wallMs(nodeId: number): number;
  generateCommand(rng: Rng): Uint8Array;
  describe(command: Uint8Array): string;
  /** Ends the operator's deployments and faults. */
  stop(): void;
  /** Repairs their effects on the nodes that were healed. Returns false if that fails. */
  heal?(healed: HealedMembers): boolean;
  /** Runs the final checks, after the healed members have applied all commands. */
  finish(): void;
}

export class ReplicaHosts {
  readonly scenario: MachineScenario;
  readonly #runOf: () => RunContext;
  readonly #rng: Rng;
  readonly #processes = new WeakMap<object, ReplicaProcess>();
  /** The content of each server's `diverged` file. */
  readonly #divergedIndexes = new Map<number, number>();

  constructor(scenario: MachineScenario, rng: Rng, runOf: () => RunContext) {
    this.scenario = scenario;
    this.#rng = rng;
    this.#runOf = runOf;
  }

  /** Returns the current incarnation of a process, unless it is stopped. */
  find(process: VirtualProcess | undefined): ReplicaProcess | undefined {
    return process?.running ? this.#processes.get(process.running.node) : undefined;
  }

  readonly host = (host: CustomMachineHost): HostedMachine => {
    const { nodeId, serverId, recovered } = host;
    const { machine, isDefined } = this.scenario.createMachine(host);
    const replica = new Replica(machine, { nodeId, isDefined, monotonicMs: this.#nowMs });
    const files = this.#divergedIndexes;
    replica.inspect(recovered, files.get(serverId) ?? null);
    if (replica.verifier.divergedIndex === null) files.delete(serverId);
    replica.listeners.add({
      onDiverged: (index) => files.set(serverId, index),
      onRepaired: () => files.delete(serverId),
    });
    return { replica, connect: (node) => this.#connect({ ...host, machine, replica, node }) };
  };

  readonly #nowMs = (): number => this.#runOf().timeline.nowUs() / 1000;

  #connect(parts: Omit<ReplicaProcess, "coordinator">): HostedCoordinator {
    const { timeline, log } = this.#runOf();
    const { nodeId, node, replica, enter } = parts;
    const rng = this.#rng;
    const coordinator = new ReplicaCoordinator(node, replica, {
      stateChunkBytes: rng.pick([500, 4000, 1 << 18]),
      peer: (peerId) => this.#clientOf(process, peerId),
      clusterMs: this.#nowMs,
      monotonicMs: this.#nowMs,
      wallMs: () => this.scenario.wallMs(nodeId),
      randomSeed: () => rng.integer(0, 2 ** 47 - 1),
      defer: (task) => timeline.after(rng.tail(100), () => enter(task)),
      keepState: (_index, done) => timeline.after(rng.tail(10_000), () => enter(() => done(null))),
      log: (_level, message) => log?.(`node ${nodeId} logs: ${message}`),
    });
    const process: ReplicaProcess = { ...parts, coordinator };
    this.#processes.set(node, process);
    if (!process.isImpostor) this.scenario.onStarted(process);
    let tickCount = 0;
    return {
      tick: () => void ((tickCount += 1) % TICKS_PER_STEP === 0 && coordinator.tick()),
      propose: (command, done, onAccepted) =>
        coordinator.propose(
          command,
          (outcome) => {
            if (outcome.kind !== "applied") return done(outcome);
            const { index, result } = outcome;
            if (isSessionNotice(result)) return done({ ...outcome, result });
            this.scenario.onResult?.(process, command, index, result);
            // The request handler is written for the key-value store, and only acknowledges the write.
            const response = { kind: "put", revision: index, prevKv: null } as const;
            done({ ...outcome, result: { ok: true, response } });
          },
          onAccepted,
        ),
    };
  }

  #clientOf({ nodeId, node, enter }: ReplicaProcess, peerId: number): ReplicaPeer {
    const { timeline, network, fleet } = this.#runOf();
    const address = node.addressOf(peerId);
    const target = fleet.processes.find(
      (each) => each.nodeId === peerId && each.address === address,
    );
    const call = <Value>(
      serve: (peer: ReplicaPeer, reply: Reply<Value>) => void,
      reply: Reply<Value>,
    ): void => {
      let isOpen = true;
      const finish = (result: Value | Error = NO_RESPONSE): void => {
        if (isOpen) enter(() => reply(result));
        isOpen = false;
        disconnect?.();
      };
      const peer = this.find(target);
      const disconnect = target?.connect(() => timeline.soon(finish));
      timeline.after(disconnect ? 1000 * PEER_TIMEOUT_MS : 0, finish);
      if (!disconnect || peer === undefined) return;
      const respond: Reply<Value> = (result) => network.pass(peerId, nodeId, () => finish(result));
      network.pass(nodeId, peerId, () => peer.enter(() => serve(peer.coordinator, respond)));
    };
    return {
      poll: (request, reply) => call((peer, respond) => peer.poll(request, respond), reply),
      readState: (request, reply) =>
        call((peer, respond) => peer.readState(request, respond), reply),
      override: (request, reply) => call((peer, respond) => peer.override(request, respond), reply),
    };
  }
}

const NO_RESPONSE = new Error("the node did not respond");

/** Restarts a process, as a deployment does. A stopped one gets the new release when it starts. */
export function redeploy(process: VirtualProcess): void {
  if (process.health === "crashed") return;
  process.kill();
  process.start();
}
