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
import type { NodeImage, SessionNotice, StateMachine, Storage } from "@raftarium/node";
import { createRaft, decodeConfiguration } from "@raftarium/raft";
import type { Configuration, RecoveredState } from "@raftarium/raft";
import type { NodeCauseMonitor } from "../checks/monitor.ts";
import { ConfigurationChain, type ConfigurationAt } from "../checks/configuration-chain.ts";
import type { ProcessOptions, ProcessPorts, RunningNode } from "./process-ports.ts";
import { tapMachine, tapRaft, tapSend, createTaps, tapStorage } from "./taps.ts";
import type { TappedMachine } from "./taps.ts";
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
  const { timeline, sabotage, send } = ports;
  const checkers = host.isImpostor ? createImpostorCheckers(options) : ports;
  const environment = { ...checkers, trace: ports.trace };
  const { monitor } = start;
  const { recovered } = start.storage;
  const taps = createTaps(options.raft, host, recovered, host.configuration, environment, monitor);
  const storage = tapStorage(start.storage, taps);
  const { isImpostor } = host;
  let running: RunningNode | undefined;
  const { kv, replicated, custom } = createMachines(options, ports, host, start);
  // The replica checker compares the snapshots of a user's state machine.
  const checked =
    monitor === null || custom !== undefined
      ? replicated
      : monitor.checks.monitorSnapshots(replicated, () => machine.appliedIndex, monitor);
  const machine: TappedMachine<Result> = tapMachine<Result>(checked, taps);
  // As in the transport, an unlisted node dials its own addresses whenever they may have changed.
  const dialSelf = (): void => {
    const { id } = options.raft;
    const node = running?.node;
    if (node?.senderTo(id).unlisted !== true) return;
    if (!endpointsOf(node.addressOf(id) ?? "").includes(host.address)) return;
    timeline.after(options.tickUs, () => start.enter(() => node.reachedSelf(host.address)));
  };
  (sabotage.startRaftNode ?? startRaftNode)(
    {
      ...options,
      raft: {
        ...options.raft,
        directoryId: host.disk.directoryId,
        ...(options.checksAddresses && host.addressOptions(recovered)),
      },
      incarnation: host.incarnation,
      ...(start.image !== null && { image: start.image }),
      onConfiguration(configuration, index) {
        host.configuration = { index, configuration };
        dialSelf();
      },
    },
    {
      storage,
      machine: {
        ...machine,
        snapshot() {
          machine.checkSnapshotStart(machine.appliedIndex);
          return machine.snapshot();
        },
      },
      snapshotGate: custom?.replica.gate,
      transport: {
        send: (sent) => {
          const envelope = ports.asReceived(sent);
          tapSend(envelope, taps);
          if (isImpostor) ports.monitor?.impostorEnvelopes.add(envelope);
          send(envelope);
        },
      },
      scheduler: {
        nowUs: () => timeline.nowUs(),
        defer: (task) => timeline.soon(() => start.enter(task)),
        catchUp: () => running?.startedServer?.clock?.catchUp(),
        reconsider: () => running?.startedServer?.clock?.reconsider(),
      },
      createRaft(raftOptions) {
        const raft = tapRaft((sabotage.createRaft ?? createRaft)(raftOptions), taps);
        return monitor === null ? raft : monitor.checks.monitorCore(raft, raftOptions, monitor);
      },
    },
    (node) => {
      if (monitor !== null) monitor.checks.monitorNode(node, monitor);
      const stop = node.stop.bind(node);
      node.stop = () => {
        taps.snapshotIndex = null;
        stop();
      };
      running = {
        node,
        kv,
        machine,
        storage,
        custom,
        enter: start.enter,
        startedServer: null,
        server() {
          this.startedServer ??= ports.startServer(this);
          return this.startedServer;
        },
      };
      if (ports.monitor !== undefined) running.server();
      dialSelf();
      ready(running);
    },
  );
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
  const treatsAnonymousAsCluster = ports.monitor === undefined;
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
