/** Assembles a node from the real core, storage and state machine, and instruments each of them. */
import { createInvariantChecker } from "@raftarium/checker";
import {
  createKv,
  decodeResult,
  encodeResultWithin,
  type KvMachine,
  type KvResult,
} from "@raftarium/kv";
import { endpointsOf, startRaftNode, withSessions } from "@raftarium/node";
import type {
  NodeImage,
  Ports,
  RaftNodeOptions,
  SessionNotice,
  StateMachine,
  Storage,
} from "@raftarium/node";
import { createRaft, decodeConfiguration } from "@raftarium/raft";
import type { Configuration, RecoveredState } from "@raftarium/raft";
import type { NodeCauseMonitor } from "../checks/monitor.ts";
import { ConfigurationChain, type ConfigurationAt } from "../checks/configuration-chain.ts";
import type { ProcessOptions, ProcessPorts, RunningNode } from "./process-ports.ts";
import { tapMachine, tapRaft, tapSend, createTaps, tapStorage } from "./taps.ts";
import type { TappedMachine, Taps } from "./taps.ts";
import { withSlowScans } from "./cpu-cost.ts";
import type { Environment, HostedMachine } from "../base/environment.ts";
import type { ServerIdentity } from "../base/server-identity.ts";

type Result = KvResult | SessionNotice;

/** The process that hosts the node. */
interface Host extends ServerIdentity {
  readonly address: string;
  readonly incarnation: number;
  readonly isImpostor: boolean;
  readonly disk: { readonly directoryId: number };
  addressOptions(recovered: RecoveredState): object;
  /** The node's active configuration. */
  configuration: ConfigurationAt;
  /** Blocks the process for `us` microseconds of simulated computation. */
  occupy(us: number): void;
  block(us: number): void;
}

interface Start {
  readonly storage: Storage;
  readonly monitor: NodeCauseMonitor | null;
  /** The state dump to restore, or null to start from the disk alone. */
  readonly image: NodeImage | null;
  /**
   * Runs a call into the code under test. The call is dropped after a crash, and queued while the
   * process is paused or busy.
   */
  readonly enter: (task: () => void) => void;
}

const RESULTS = { encode: encodeResultWithin, decode: decodeResult };

export function startNode(
  options: ProcessOptions,
  ports: ProcessPorts,
  host: Host,
  start: Start,
  ready: (running: RunningNode) => void,
): void {
  const { timeline, sabotage } = ports;
  const { monitor, enter } = start;
  const { recovered } = start.storage;
  const checkers = host.isImpostor ? createImpostorCheckers(options) : ports;
  const environment = { ...checkers, trace: ports.trace };
  const taps = createTaps(options.raft, host, recovered, host.configuration, environment, monitor);
  const storage = tapStorage(start.storage, taps);
  const { kv, replicated, custom } = createMachines(options, ports, host, start);
  // The replica checker compares the snapshots of a user's state machine.
  const machine = instrumentMachine(replicated, taps, custom === undefined ? monitor : null);
  let running: RunningNode | undefined;
  // As in the transport, an unlisted node dials its own addresses whenever they may have changed.
  const dialSelf = (): void => {
    const node = running?.node;
    if (node === undefined || !isUnlistedAt(node, options.raft.id, host.address)) return;
    timeline.after(options.tickUs, () => enter(() => node.reachedSelf(host.address)));
  };
  const nodePorts: Ports<Result> = {
    ...createInstrumentedPorts(ports, host, taps, machine),
    storage,
    snapshotGate: custom?.replica.gate,
    scheduler: {
      nowUs: () => timeline.nowUs(),
      defer: (task) => timeline.soon(() => enter(task)),
      catchUp: () => running?.startedServer?.clock?.catchUp(),
      reconsider: () => running?.startedServer?.clock?.reconsider(),
    },
  };
  const nodeOptions = createNodeOptions(options, host, start, dialSelf);
  (sabotage.startRaftNode ?? startRaftNode)(nodeOptions, nodePorts, (node) => {
    if (monitor !== null) monitor.checks.monitorNode(node, monitor);
    running = createRunningNode({ node, kv, machine, storage, custom, enter }, ports, taps);
    if (!ports.isInteractive) running.server();
    dialSelf();
    ready(running);
  });
}

function isUnlistedAt(node: RunningNode["node"], nodeId: number, address: string): boolean {
  if (node.senderTo(nodeId).unlisted !== true) return false;
  return endpointsOf(node.addressOf(nodeId) ?? "").includes(address);
}

function createNodeOptions(
  options: ProcessOptions,
  host: Host,
  { storage, image }: Start,
  onConfiguration: () => void,
): RaftNodeOptions {
  return {
    ...options,
    raft: {
      ...options.raft,
      directoryId: host.disk.directoryId,
      ...(options.checksAddresses && host.addressOptions(storage.recovered)),
    },
    incarnation: host.incarnation,
    ...(image !== null && { image }),
    onConfiguration(configuration, index) {
      host.configuration = { index, configuration };
      onConfiguration();
    },
  };
}

function instrumentMachine(
  replicated: StateMachine<Result>,
  taps: Taps,
  monitor: NodeCauseMonitor | null,
): TappedMachine<Result> {
  const checked =
    monitor?.checks.monitorSnapshots(replicated, () => machine.appliedIndex, monitor) ?? replicated;
  const machine: TappedMachine<Result> = tapMachine<Result>(checked, taps);
  return machine;
}

/** Returns the ports through which the checkers see the node's snapshots, messages and core. */
function createInstrumentedPorts(
  ports: ProcessPorts,
  { isImpostor }: Host,
  taps: Taps,
  machine: TappedMachine<Result>,
): Pick<Ports<Result>, "machine" | "transport" | "createRaft"> {
  const { sabotage, send } = ports;
  const { monitor } = taps;
  return {
    machine: {
      ...machine,
      snapshot() {
        machine.checkSnapshotStart(machine.appliedIndex);
        return machine.snapshot();
      },
    },
    transport: {
      send: (sent) => {
        const envelope = ports.asReceived(sent);
        tapSend(envelope, taps);
        if (isImpostor) ports.monitor?.impostorEnvelopes.add(envelope);
        send(envelope);
      },
    },
    createRaft(raftOptions) {
      const raft = tapRaft((sabotage.createRaft ?? createRaft)(raftOptions), taps);
      return monitor === null ? raft : monitor.checks.monitorCore(raft, raftOptions, monitor);
    },
  };
}

function createRunningNode(
  parts: Omit<RunningNode, "startedServer" | "server" | "stop">,
  ports: ProcessPorts,
  taps: Taps,
): RunningNode {
  return {
    ...parts,
    startedServer: null,
    server() {
      this.startedServer ??= ports.startServer(this);
      return this.startedServer;
    },
    stop() {
      this.startedServer?.services.close();
      taps.snapshotIndex = null;
      this.node.stop();
    },
  };
}

function createMachines(
  options: ProcessOptions,
  ports: ProcessPorts,
  host: Host,
  { storage: { recovered }, enter }: Start,
): { kv: KvMachine; replicated: StateMachine<Result>; custom: HostedMachine | undefined } {
  const { sabotage } = ports;
  const { historyRevisionsMax, snapshotPieceBytes, sessionLimits, wideSteps } = options;
  // The load of an interactive cluster has no credentials, even in a copy that has auth enabled.
  const treatsAnonymousAsCluster = ports.isInteractive;
  const limits = { historyRevisionsMax, snapshotPieceBytes, treatsAnonymousAsCluster };
  const store = createKv(limits);
  const { serverId, isImpostor, disk } = host;
  const custom = ports.hostCustomMachine?.({
    nodeId: options.raft.id,
    serverId,
    isImpostor,
    disk,
    recovered,
    enter,
    block: (us) => host.block(us),
  });
  const kv = wideSteps === 0 ? store : withSlowScans(store, wideSteps, (us) => host.occupy(us));
  // The store stays empty beside a custom state machine, whose results only its coordinator reads.
  const replicated =
    (custom?.replica.replicated as StateMachine<Result> | undefined) ??
    (sabotage.withSessions ?? withSessions)(kv, RESULTS, sessionLimits);
  return { kv, replicated, custom };
}

/**
 * Creates separate checkers for an impostor. The cluster's invariants do not apply to it, because
 * no member relies on its votes or acknowledgments.
 */
function createImpostorCheckers({
  raft,
}: ProcessOptions): Pick<Environment, "checker" | "chain" | "stateMachineObserver"> {
  const checker = createInvariantChecker({ voters: [], durability: false });
  const chain = new ConfigurationChain(raft.initialConfiguration, checker);
  return { checker, chain, stateMachineObserver: { onResult() {}, onState: null } };
}

/** Returns the last configuration in the log, or else the snapshot's, or else `initial`. */
export function configurationOf(
  { snapshot, entries }: RecoveredState,
  initial: Configuration,
): ConfigurationAt {
  const last = entries.findLast(({ kind }) => kind === "configuration");
  const found = last === undefined ? null : decodeConfiguration(last.data);
  if (last !== undefined && found !== null) return { index: last.index, configuration: found };
  if (snapshot === null) return { index: 0, configuration: initial };
  return { index: snapshot.configurationIndex, configuration: snapshot.configuration };
}
