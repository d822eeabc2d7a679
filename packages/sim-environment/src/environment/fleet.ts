/** Manages all processes of a run, including the nodes that join later. */
import { createRandom, SESSION_LIMITS, type Envelope } from "@raftarium/node";
import type { ObservationBody } from "@raftarium/observer";
import type { Configuration } from "@raftarium/raft";
import type { Frame } from "@raftarium/protocol";
import { createRng, type Rng } from "../base/rng.ts";
import type { Network } from "./network.ts";
import { createViolationReporter } from "../base/violation-reporter.ts";
import { AddressRouter } from "./address-router.ts";
import { VirtualProcess } from "./process.ts";
import type { ProcessOptions, RunningNode } from "./process-ports.ts";
import type { NodeSettings } from "../base/swarm-settings.ts";
import type { Timeline } from "../base/timeline.ts";
import { VirtualDisk } from "./virtual-disk.ts";
import type { Environment } from "../base/environment.ts";
import type { NodeServer } from "../base/calls.ts";

/** Exclusive upper bound on node IDs. */
export const NODE_ID_LIMIT = 64;
/** The server IDs of the copies of node 2 are 102, 202 and so on. */
const COPY_ID_STEP = 100;

/** The environment in which the services of one incarnation of a node run. */
export interface ServerParts {
  readonly process: VirtualProcess;
  readonly running: RunningNode;
  readonly fleet: Fleet;
  readonly ports: FleetPorts;
}

export function bootstrapConfiguration(voters: readonly number[]): Configuration {
  const addresses = Object.fromEntries(voters.map((nodeId) => [nodeId, addressOf(nodeId)]));
  return { voters, votersOutgoing: [], learners: [], addresses };
}

export function addressOf(nodeId: number): string {
  return `node-${nodeId}`;
}

/** Returns the running leader with the highest term, or null if there is none. */
export function leaderOf({ all }: Fleet): VirtualProcess | null {
  let found: VirtualProcess | null = null;
  for (const process of all) {
    if (process.health !== "running" || process.isImpostor || !process.isLeader()) continue;
    if (found === null || process.term() > found.term()) found = process;
  }
  return found;
}

/** Breaks the connections to a process that has exited. Each peer notices after a short delay. */
export function breakConnections(
  { all }: Fleet,
  nodeId: number,
  network: Network,
  { timeline, rng }: { readonly timeline: Timeline; readonly rng: Rng },
): void {
  network.processExited(nodeId);
  for (const other of all) {
    if (other.nodeId === nodeId) continue;
    timeline.after(rng.integer(100, 2000), () => {
      network.reconnect(other.nodeId, nodeId);
      other.inside(({ node }) => node.unreachable(nodeId));
    });
  }
}

/**
 * Emits a message observation from the receiver if it is running, and otherwise from the sender.
 */
export function emitMessageObservation(
  { source, target }: Envelope,
  body: ObservationBody,
  fleet: Fleet,
): void {
  const emitter = [fleet.find(target), fleet.find(source)].find(
    (process) => process?.health === "running" && !process.isImpostor,
  );
  emitter?.running?.node.observe(body);
}

export interface FleetPorts extends Environment {
  readonly startServer: (parts: ServerParts) => NodeServer;
  /** Encodes and decodes a frame, in runs that use the wire codecs. */
  readonly transcode?: <Sent extends Frame>(frame: Sent) => Sent;
  /** The seed that is combined with each process's node ID to seed that process's RNG. */
  readonly seed: number;
  readonly swarm: NodeSettings;
  readonly network: Pick<Network, "send" | "pass">;
  /**
   * If true, an exception in a process crashes that process. Otherwise the exception is reported as
   * a violation, which ends the run.
   */
  readonly throwingIsFatal: boolean;
  /** Replaces the default report of a node's exception, which contains its stack trace. */
  readonly onThrow?: (nodeId: number) => void;
  /**
   * Enables checks of each sender's address, which are needed for faults that move or copy nodes.
   * Defaults to false.
   */
  readonly checksAddresses?: boolean;
  /** Customizes the options of individual nodes. By default all nodes use the same settings. */
  readonly optionsOf?: (defaults: ProcessOptions) => ProcessOptions;
}

export class Fleet {
  /** The process that currently acts as each member, in order of creation. */
  readonly all: VirtualProcess[] = [];
  /** The other processes that run on a copy of a member's data directory. */
  readonly copies: VirtualProcess[] = [];
  readonly #byId: (VirtualProcess | undefined)[] = [];
  readonly router: AddressRouter = new AddressRouter(this);
  readonly #ports: FleetPorts;
  /** The configuration that was last passed to `adoptCopies`. */
  #adopted: Configuration | null = null;

  constructor(firstIds: readonly number[], ports: FleetPorts) {
    this.#ports = ports;
    for (const nodeId of firstIds) this.#add(nodeId, firstIds);
  }

  #add(nodeId: number, voters: readonly number[], isImpostor = false): VirtualProcess {
    const process = createProcess(nodeId, nodeId, voters, isImpostor, this.#ports, this);
    this.all.push(process);
    this.#byId[nodeId] = process;
    return process;
  }

  get processes(): readonly VirtualProcess[] {
    return this.copies.length === 0 ? this.all : [...this.all, ...this.copies];
  }

  /** True once a node has moved or been copied. */
  get hasMoves(): boolean {
    return this.router.isActive;
  }

  /** The next unused node ID, or null if the IDs are exhausted. */
  get nextId(): number | null {
    // Keep one more ID available, because two nodes may join at once.
    return this.#byId.length + 1 < NODE_ID_LIMIT ? this.#byId.length : null;
  }

  find(nodeId: number): VirtualProcess | undefined {
    return this.#byId[nodeId];
  }

  /** Returns the process for a joining node, creating it with an empty disk if necessary. */
  join(nodeId: number): VirtualProcess {
    return this.find(nodeId) ?? this.#add(nodeId, []);
  }

  /** Like `join`, but configures the new process to bootstrap a cluster of its own. */
  createFounder(nodeId: number): VirtualProcess {
    return this.find(nodeId) ?? this.#add(nodeId, [nodeId], true);
  }

  /**
   * Creates a stopped process with a copy of the node's current data directory. Its configuration
   * file differs only in its own address.
   */
  copy(nodeId: number): VirtualProcess | null {
    const original = this.find(nodeId);
    if (original === undefined || original.retired) return null;
    const { copies } = this;
    const serverId = nodeId + COPY_ID_STEP * (copies.length + 1);
    const ports = { ...this.#ports, seed: this.#ports.seed + copies.length + 1 };
    const { disk, initialConfiguration, isImpostor } = original;
    const copy = createProcess(
      nodeId,
      serverId,
      initialConfiguration.voters,
      isImpostor,
      ports,
      this,
    );
    copy.isCopy = true;
    copy.disk.load(disk.cluster, disk.directoryId, disk.files());
    copy.address = this.router.allocateAddress(nodeId, serverId);
    const { file } = original;
    const peers = nodeId in file.peers ? { ...file.peers, [nodeId]: copy.address } : file.peers;
    copy.file = { ...file, peers };
    copy.founders = original.founders;
    copy.inherit(original.incarnation, null);
    copies.push(copy);
    return copy;
  }

  /**
   * Makes each copy whose address is in the committed configuration act as its member. The replaced
   * process is restarted, so that its clients reconnect to the copy, and then keeps running.
   */
  adoptCopies(committed: Configuration): void {
    if (committed === this.#adopted) return;
    this.#adopted = committed;
    const { addresses } = committed;
    for (const [at, copy] of this.copies.entries()) {
      const { nodeId, serverId } = copy;
      const address = addresses[nodeId] ?? "";
      if (copy.retired || address === "") continue;
      if (this.router.serverIdAt(nodeId, address) !== serverId) continue;
      const replaced = this.find(nodeId)!;
      replaced.crash();
      replaced.isCopy = true;
      this.copies[at] = replaced;
      this.all[this.all.indexOf(replaced)] = copy;
      this.#byId[nodeId] = copy;
      copy.adopt();
      this.#ports.counts.add("copy replaced its original");
      if (!replaced.retired) replaced.revive();
    }
  }

  /** Returns true if the process exists, is not retired and has its own intact data directory. */
  isUsable(nodeId: number): boolean {
    const process = this.find(nodeId);
    return (
      process !== undefined && !process.retired && !process.disk.isCorrupted && !process.isImpostor
    );
  }
}

function createProcess(
  nodeId: number,
  serverId: number,
  voters: readonly number[],
  isImpostor: boolean,
  ports: FleetPorts,
  fleet: Fleet,
): VirtualProcess {
  const { swarm, checker, network } = ports;
  // The RNG depends only on the seed and node ID, so earlier joins do not affect later nodes.
  const rng = createRng(ports.seed, nodeId);
  let disks = 0;
  const makeDisk = (): VirtualDisk => {
    disks += 1;
    return new VirtualDisk({ ...ports, nodeId, rng: rng.fork(disks) });
  };
  const defaults = {
    ...optionsOf(nodeId, voters, swarm, rng.integer(1, 2 ** 48)),
    isImpostor,
    address: addressOf(nodeId),
    checksAddresses: ports.checksAddresses === true,
  };
  const process: VirtualProcess = new VirtualProcess(ports.optionsOf?.(defaults) ?? defaults, {
    ...ports,
    rng,
    makeDisk,
    serverId,
    serverIdAt: (member, address) => fleet.router.serverIdAt(member, address),
    asReceived: (envelope) => fleet.router.asReceived(envelope, process),
    send: (envelope) => network.send(envelope),
    startServer: (running) => ports.startServer({ process, running, fleet, ports }),
    failed(error) {
      const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
      if (ports.onThrow !== undefined) ports.onThrow(nodeId);
      else createViolationReporter(checker, nodeId)("no crash of its own", `threw: ${text}`);
      if (ports.throwingIsFatal) process.crash();
    },
  });
  return process;
}

function optionsOf(
  id: number,
  voters: readonly number[],
  swarm: NodeSettings,
  seed: number,
): Omit<ProcessOptions, "isImpostor" | "address" | "checksAddresses"> {
  const { sessionsMax, answersPerSessionMax } = swarm;
  // The open sessions together never exceed this size. If a session is evicted because of the size
  // limit, closed sessions are wrongly still being counted.
  const openBytesMax = sessionsMax * answersPerSessionMax * swarm.answerBytesMax;
  const bytesMax = Math.min(SESSION_LIMITS.bytesMax, openBytesMax);
  // The run's sampled settings have the same names as the node options, so they can be spread into
  // the options.
  return {
    ...swarm,
    sessionLimits: {
      ...SESSION_LIMITS,
      sessionsMax,
      answersPerSessionMax,
      bytesMax,
      ...swarm.sessionBytes,
    },
    snapshotBytes: swarm.snapshotBytes ?? 1 << 20,
    raft: {
      ...swarm,
      id,
      initialConfiguration: bootstrapConfiguration(voters),
      random: createRandom(seed),
      checkQuorum: swarm.checkQuorum ?? true,
      priority: swarm.priorities ? id % 3 : 0,
      inflightBytesMax: swarm.inflightBytesMax ?? 1 << 20,
    },
  };
}
