/**
 * Represents a running cluster as plain data, and restores a simulated cluster from it. The real
 * storage code opens the copied files as after a restart, and each node's in-memory state is
 * restored to the exact tick.
 */
import type { Envelope, NodeImage } from "@raftarium/node";
import type { NodeView } from "@raftarium/observer";
import { NO_HOST_FAULTS, SLOW_MOTION_DELAY_MS, type HostFaults } from "@raftarium/observer";
import type { CopiedSettings } from "@raftarium/protocol/cluster-copy";
import type { ConfigurationAt } from "@raftarium/sim-environment/checks/configuration-chain";
import type { Fleet } from "@raftarium/sim-environment/environment/fleet";
import type { ProcessOptions } from "@raftarium/sim-environment/environment/process-ports";
import type { Network } from "@raftarium/sim-environment/environment/network";
import type { NodeSettings } from "@raftarium/sim-environment/base/swarm-settings";
import type { Timeline } from "@raftarium/sim-environment/base/timeline";
import type { DiskFile } from "@raftarium/sim-environment/environment/virtual-disk";
import { DEFAULT_NODE_SETTINGS } from "./settings.ts";

export interface CopiedNode extends HostFaults {
  readonly nodeId: number;
  /** Number of times that the node has been started. */
  readonly incarnation: number;
  /** The ID of the node's data directory. */
  readonly directoryId: number;
  readonly files: readonly DiskFile[];
  /** The node's in-memory state, or null if it was not running and only its disk was copied. */
  readonly running: CopiedProcess | null;
  /** The last observed view of a node that was not running, if there is one. */
  readonly seen?: NodeView;
  /** The reason why the node was not running. Defaults to SIGKILL. */
  readonly cause?: string;
}

export interface CopiedProcess {
  readonly image: NodeImage;
  /** Cluster time until the node's next tick. */
  readonly tickLeftUs: number;
  readonly tickUs: number;
  readonly historyRevisionsMax: number;
}

export interface CopiedMessage {
  readonly envelope: Envelope;
  /** Cluster time until the message arrives, or null if it is held. */
  readonly leftUs: number | null;
}

export interface ClusterCopy extends CopiedSettings {
  /** The cluster name stored in the nodes' files. */
  readonly cluster: string;
  readonly nodes: readonly CopiedNode[];
  /** In-flight messages in order of arrival time. */
  readonly messages: readonly CopiedMessage[];
}

/** Virtual time by which all copied nodes are restored and their clocks start. */
export const COPY_RESTORED_US = 100_000;
/** Virtual time at which the processes are started. */
export const PROCESS_START_US = 1000;

const NO_SETTINGS: Omit<CopiedSettings, "extraDelayMs"> = {
  links: [],
  sites: undefined,
  timing: null,
  requestsPerSecond: 0,
  hasSteadyWrites: false,
};

function anyRunning({ nodes }: ClusterCopy): CopiedProcess {
  const found = nodes.find(({ running }) => running !== null)?.running;
  if (found == null) {
    throw new Error("cannot simulate a copy: expected a running node in it, found none");
  }
  return found;
}

/** Returns the settings that all nodes of a copied cluster share. */
export function copiedClusterSettings(copy: ClusterCopy): NodeSettings {
  const { image, tickUs, historyRevisionsMax } = anyRunning(copy);
  const { snapshotEntries } = image.options;
  return {
    ...DEFAULT_NODE_SETTINGS,
    ...image.core.options,
    tickUs,
    snapshotEntries,
    historyRevisionsMax,
  };
}

/** Returns the options of one copied node. A node that joins later uses those of a running node. */
export function copiedNodeOptions(copy: ClusterCopy, options: ProcessOptions): ProcessOptions {
  const { id, random } = options.raft;
  const own = copy.nodes.find(({ nodeId }) => nodeId === id);
  const { image } = own?.running ?? anyRunning(copy);
  const { initialConfiguration } = own === undefined ? options.raft : image.core.options;
  return {
    ...options,
    ...image.options,
    raft: { ...image.core.options, id, random, initialConfiguration },
  };
}

/** Returns the committed configuration according to the node with the highest commit index. */
export function committedConfigurationOf({ nodes }: ClusterCopy): ConfigurationAt {
  const cores = nodes.flatMap(({ running }) => running?.image.core.state ?? []);
  const first = cores.toSorted((a, b) => b.commitIndex - a.commitIndex)[0]!;
  const { configurations, commitIndex } = first;
  const found = configurations.findLast((one) => one.configurationIndex <= commitIndex)!;
  return { index: found.configurationIndex, configuration: found.configuration };
}

interface CopyPorts {
  readonly fleet: Fleet;
  readonly timeline: Timeline;
  readonly network: Network;
}

/** Copies a simulated cluster. Returns null if a running node has a write in flight. */
export function copySimulatedCluster(
  { fleet, timeline, network }: CopyPorts,
  extraDelayMs = 0,
): ClusterCopy | null {
  const nodes: CopiedNode[] = [];
  for (const { nodeId, incarnation, disk, health, running, nextTickUs, retired } of fleet.all) {
    if (retired) continue;
    const image = health === "running" ? (running?.node.image() ?? null) : null;
    if (image === null && health === "running") return null;
    nodes.push({
      nodeId,
      incarnation,
      directoryId: disk.directoryId,
      files: disk.files(),
      ...NO_HOST_FAULTS,
      running: image && {
        image,
        tickLeftUs: nextTickUs - timeline.nowUs(),
        tickUs: DEFAULT_NODE_SETTINGS.tickUs,
        historyRevisionsMax: DEFAULT_NODE_SETTINGS.historyRevisionsMax,
      },
    });
  }
  const cluster = fleet.all[0]!.disk.cluster;
  return { cluster, nodes, messages: network.inFlightMessages(), ...NO_SETTINGS, extraDelayMs };
}

/**
 * Loads a copied cluster state into the simulated processes and network. At `COPY_RESTORED_US`, calls
 * `onStarted` and starts the nodes' clocks.
 */
export function restoreCopy(
  { cluster, nodes, messages, extraDelayMs }: ClusterCopy,
  { fleet, timeline, network }: CopyPorts,
  onStarted: () => void,
): void {
  for (const node of nodes) {
    const process = fleet.find(node.nodeId)!;
    process.disk.load(cluster, node.directoryId, node.files);
    process.inherit(node.incarnation, node.running?.image ?? null);
  }
  const running = nodes.filter((node) => node.running !== null);
  timeline.after(PROCESS_START_US, () => {
    for (const { nodeId } of running) fleet.find(nodeId)!.start();
  });
  timeline.after(COPY_RESTORED_US, () => {
    onStarted();
    for (const { nodeId, running: process } of running) {
      fleet.find(nodeId)!.startClock(process!.tickLeftUs);
    }
    // A copied message has only its remaining time, so assume that it has the usual latency.
    const flightUs = (SLOW_MOTION_DELAY_MS + extraDelayMs) * 1000;
    for (const { envelope, leftUs } of messages) {
      const elapsedUs = Math.max(0, flightUs - (leftUs ?? 0));
      network.inject({ ...envelope, sentAtUs: COPY_RESTORED_US - elapsedUs }, leftUs ?? Infinity);
    }
  });
}
