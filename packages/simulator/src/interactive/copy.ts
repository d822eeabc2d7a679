/**
 * A cluster that was copied in the midst of things, as plain data, and how a simulated one is put
 * together from it. Real nodes' files are opened by the real storage, as after a restart; what was in
 * memory is then as it was, to the tick.
 */
import { NO_CLOCK_FAULT, NO_DISK_FAULT } from "@raftarium/faults";
import type { DiskFault, LinkView, RaftTiming } from "@raftarium/faults";
import type { Envelope, NodeImage } from "@raftarium/node";
import type { NodeView } from "@raftarium/observer";
import type { ConfigurationAt } from "../checks/configuration-chain.ts";
import type { Fleet } from "../environment/fleet.ts";
import type { ProcessOptions } from "../environment/process-ports.ts";
import type { Network } from "../environment/network.ts";
import type { NodeSettings } from "../base/swarm-settings.ts";
import type { Timeline } from "../base/timeline.ts";
import type { DiskFile } from "../environment/virtual-disk.ts";
import { SETTINGS } from "./settings.ts";

export interface CopiedNode {
  readonly nodeId: number;
  /** How often it was started. */
  readonly incarnation: number;
  /** Of its data directory. */
  readonly directoryId: number;
  readonly files: readonly DiskFile[];
  readonly disk: DiskFault;
  readonly clockRate: number;
  /** null: it did not run, and has what is on its disk. */
  readonly running: CopiedProcess | null;
  /** What was last seen of one that did not run. Left out: nothing. */
  readonly seen?: NodeView;
  /** Why that one did not run. Left out: it was killed. */
  readonly cause?: string;
}

export interface CopiedProcess {
  readonly image: NodeImage;
  /** Cluster time until its next tick. */
  readonly tickLeftUs: number;
  readonly tickUs: number;
  readonly historyRevisionsMax: number;
}

export interface CopiedMessage {
  readonly envelope: Envelope;
  /** Cluster time until it arrives; null: it waits until it is stepped. */
  readonly leftUs: number | null;
}

export interface ClusterCopy {
  /** As the nodes' files have it. */
  readonly cluster: string;
  readonly nodes: readonly CopiedNode[];
  /** In the order in which they are due. */
  readonly messages: readonly CopiedMessage[];
  readonly links: readonly LinkView[];
  /** null: as the nodes' configurations say. */
  readonly timing: RaftTiming | null;
}

/** By then all nodes stand where they stood, and time goes on for them. */
export const COPY_BEGINS_US = 100_000;
/** Nodes are started then. */
export const START_US = 1000;
/** How long a message may have been on its way already: slow motion gives each 15 ms. */
const FLIGHT_US = 15_000;

function anyRunning({ nodes }: ClusterCopy): CopiedProcess {
  const found = nodes.find(({ running }) => running !== null)?.running;
  if (found == null) {
    throw new Error("cannot simulate a copy: expected a node that runs in it, found none");
  }
  return found;
}

/** What all nodes of the copied cluster are started with. */
export function settingsOf(copy: ClusterCopy): NodeSettings {
  const { image, tickUs, historyRevisionsMax } = anyRunning(copy);
  const { snapshotEntries } = image.options;
  return { ...SETTINGS, ...image.core.options, tickUs, snapshotEntries, historyRevisionsMax };
}

/** The same for one of them; those that join later have what is usual there. */
export function optionsIn(copy: ClusterCopy, options: ProcessOptions): ProcessOptions {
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

/** Who takes part, as far as the node knows that has committed most. */
export function committedIn({ nodes }: ClusterCopy): ConfigurationAt {
  const cores = nodes.flatMap(({ running }) => running?.image.core.state ?? []);
  const first = cores.toSorted((a, b) => b.commitIndex - a.commitIndex)[0]!;
  const { configurations, commitIndex } = first;
  const found = configurations.findLast((one) => one.configurationIndex <= commitIndex)!;
  return { index: found.configurationIndex, configuration: found.configuration };
}

interface World {
  readonly fleet: Fleet;
  readonly timeline: Timeline;
  readonly network: Network;
}

/** null: a node that runs has something to write. */
export function takeCopy({ fleet, timeline, network }: World): ClusterCopy | null {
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
      disk: NO_DISK_FAULT,
      clockRate: NO_CLOCK_FAULT.rate,
      running: image && {
        image,
        tickLeftUs: nextTickUs - timeline.nowUs(),
        tickUs: SETTINGS.tickUs,
        historyRevisionsMax: SETTINGS.historyRevisionsMax,
      },
    });
  }
  const cluster = fleet.all[0]!.disk.cluster;
  return { cluster, nodes, messages: network.waiting(), links: [], timing: null };
}

/** Puts what was copied in its place; at COPY_BEGINS_US `begun` is called, and time begins to pass. */
export function placeCopy(
  { cluster, nodes, messages }: ClusterCopy,
  { fleet, timeline, network }: World,
  begun: () => void,
): void {
  for (const node of nodes) {
    const process = fleet.find(node.nodeId)!;
    process.disk.load(cluster, node.directoryId, node.files);
    process.become(node.incarnation, node.running?.image ?? null);
  }
  const running = nodes.filter((node) => node.running !== null);
  timeline.after(START_US, () => {
    for (const { nodeId } of running) fleet.find(nodeId)!.start();
  });
  timeline.after(COPY_BEGINS_US, () => {
    begun();
    for (const { nodeId, running: process } of running) {
      fleet.find(nodeId)!.goOn(process!.tickLeftUs);
    }
    for (const { envelope, leftUs } of messages) {
      const flownUs = Math.max(0, FLIGHT_US - (leftUs ?? 0));
      network.put({ ...envelope, sentAtUs: COPY_BEGINS_US - flownUs }, leftUs ?? Infinity);
    }
  });
}
