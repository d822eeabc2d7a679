/**
 * A live cluster, copied in the midst of things, on its way to a simulation. What is in a node's
 * memory travels as text that only the same version understands.
 */
import type { DiskFault, LinkView, RaftTiming } from "@raftarium/faults";
import { parse, stringify } from "devalue";
import type { CopyClusterResponse } from "../gen/raftarium/playground/v1/playground_pb.ts";
import { linkFromWire, timingFromWire } from "./observation.ts";

/** What runs in a process, and what waits at its gate. */
export interface CopiedMemory<Process, Message> {
  readonly running: Process;
  readonly messages: readonly Message[];
}

/** With the types of whoever made it, and takes it. */
export interface CopiedCluster<Process, Message> {
  readonly cluster: string;
  readonly nodes: readonly {
    readonly nodeId: number;
    readonly incarnation: number;
    readonly directoryId: number;
    readonly files: readonly {
      readonly path: string;
      readonly size: number;
      readonly bytes: Uint8Array;
    }[];
    readonly disk: DiskFault;
    readonly clockRate: number;
    readonly running: Process | null;
  }[];
  /** In the order in which they are due. */
  readonly messages: readonly Message[];
  readonly links: readonly LinkView[];
  readonly timing: RaftTiming | null;
}

/** Equal as long as the memory is. */
export function memoryToText(memory: CopiedMemory<unknown, unknown>): string {
  return stringify(memory);
}

export function copiedClusterFrom<Process, Message extends { readonly leftUs: number | null }>(
  response: CopyClusterResponse,
): CopiedCluster<Process, Message> {
  const { cluster, links, timing } = response;
  const messages: Message[] = [];
  const nodes = response.nodes.map(({ memory, files, disk, clockRate, ...ids }) => {
    const copied = memory === "" ? null : (parse(memory) as CopiedMemory<Process, Message>);
    messages.push(...(copied?.messages ?? []));
    const { delayMs = 0, fail = false, full = false } = disk ?? {};
    return {
      nodeId: Number(ids.nodeId),
      incarnation: Number(ids.incarnation),
      directoryId: Number(ids.directoryId),
      files: files.map(({ path, size, data }) => ({ path, size: Number(size), bytes: data })),
      disk: { delayMs, fail, full },
      clockRate,
      running: copied?.running ?? null,
    };
  });
  return {
    cluster,
    nodes,
    messages: messages.toSorted((a, b) => dueOf(a) - dueOf(b)),
    links: links.map(linkFromWire),
    timing: timing === undefined ? null : timingFromWire(timing),
  };
}

function dueOf({ leftUs }: { readonly leftUs: number | null }): number {
  return leftUs ?? Number.MAX_SAFE_INTEGER;
}
