/**
 * Encodes and decodes a copy of a live cluster, from which a simulation can continue. Each node's in-memory
 * state is serialized as text that only the same version can read.
 */
import type { LinkView, RaftTiming } from "@raftarium/faults";
import { parse, stringify } from "devalue";
import { pickHostFaults, type HostFaults, type SitePlacement } from "@raftarium/observer";
import type { CopyClusterResponse } from "../gen/raftarium/playground/v1/playground_pb.ts";
import {
  linkFromWire,
  linkToWire,
  sitesFromWire,
  sitesToWire,
  timingFromWire,
} from "./observation.ts";

/**
 * The cluster-wide settings that a copy takes from its original. The nodes' own options and faults
 * are copied with each node.
 */
export interface CopiedSettings {
  readonly links: readonly LinkView[];
  /** The sites of the nodes, or undefined if all nodes are in one site. */
  readonly sites: SitePlacement | undefined;
  /** The Raft timing override, or null if the nodes use their configured timing. */
  readonly timing: RaftTiming | null;
  /** The cluster time that is added to every hop. */
  readonly extraDelayMs: number;
  /** The rate of the load, or 0 without load. */
  readonly requestsPerSecond: number;
  readonly hasSteadyWrites: boolean;
}

export function copiedSettingsToWire({ links, sites, timing, ...scalars }: CopiedSettings) {
  return {
    ...scalars,
    links: links.map(linkToWire),
    ...(sites && { sites: sitesToWire(sites) }),
    ...(timing && { timing }),
  };
}

/**
 * The in-memory state of a node's process, and the incoming messages that its fault-injection gate
 * has not delivered yet.
 */
export interface CopiedMemory<Process, Message> {
  readonly running: Process;
  readonly messages: readonly Message[];
}

/**
 * A decoded copy of a cluster. The type parameters are the process and message types that the
 * producer and the consumer share.
 */
export interface CopiedCluster<Process, Message> extends CopiedSettings {
  readonly cluster: string;
  readonly nodes: readonly (HostFaults & {
    readonly nodeId: number;
    readonly incarnation: number;
    readonly directoryId: number;
    readonly files: readonly {
      readonly path: string;
      readonly size: number;
      readonly bytes: Uint8Array;
    }[];
    readonly running: Process | null;
  })[];
  /** The messages in flight, ordered by the time at which they are due. */
  readonly messages: readonly Message[];
}

/** Serializes a node's in-memory state. The text stays the same for as long as the state does. */
export function memoryToText(memory: CopiedMemory<unknown, unknown>): string {
  return stringify(memory);
}

export function copiedClusterFrom<Process, Message extends { readonly leftUs: number | null }>(
  response: CopyClusterResponse,
): CopiedCluster<Process, Message> {
  const { cluster, links, sites, timing, extraDelayMs, requestsPerSecond, hasSteadyWrites } =
    response;
  const messages: Message[] = [];
  const nodes = response.nodes.map(({ memory, files, ...node }) => {
    const copied = memory === "" ? null : (parse(memory) as CopiedMemory<Process, Message>);
    messages.push(...(copied?.messages ?? []));
    return {
      nodeId: Number(node.nodeId),
      incarnation: Number(node.incarnation),
      directoryId: Number(node.directoryId),
      files: files.map(({ path, size, data }) => ({ path, size: Number(size), bytes: data })),
      ...pickHostFaults(node satisfies Pick<typeof node, keyof HostFaults>),
      running: copied?.running ?? null,
    };
  });
  return {
    cluster,
    nodes,
    messages: messages.toSorted((a, b) => dueOf(a) - dueOf(b)),
    links: links.map(linkFromWire),
    sites: sites && sitesFromWire(sites),
    timing: timing === undefined ? null : timingFromWire(timing),
    extraDelayMs,
    requestsPerSecond,
    hasSteadyWrites,
  };
}

function dueOf({ leftUs }: { readonly leftUs: number | null }): number {
  return leftUs ?? Number.MAX_SAFE_INTEGER;
}
