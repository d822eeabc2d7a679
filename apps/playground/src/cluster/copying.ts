/**
 * The whole cluster at one moment, for a simulation that goes on from there. Nodes that run say what
 * is in their memory; what is on the disks is read from the data directories, whoever runs or not.
 * Nothing is changed.
 */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { MessageInitShape } from "@bufbuild/protobuf";
import { ConnectError } from "@connectrpc/connect";
import { linkToWire } from "@raftarium/protocol";
import type { CopyClusterResponseSchema, NodeCopySchema } from "@raftarium/protocol/playground";
import type { Cluster } from "./cluster.ts";
import { sleep } from "../base/clock.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import { notNow } from "../base/errors.ts";

type ClusterCopy = MessageInitShape<typeof CopyClusterResponseSchema>;
type NodeCopy = MessageInitShape<typeof NodeCopySchema>;

export interface CopyingOptions {
  readonly cluster: Pick<Cluster, "frozen" | "processes" | "route" | "links" | "timing">;
  readonly stream: Pick<ObservationStream, "view" | "caughtUp">;
  /** As the nodes' files have it. */
  readonly name: string;
  readonly dataDirOf: (nodeId: number) => string;
}

const MB = 1_000_000;
/** A page has to hold all of it, and to run it. */
const BYTES_MAX = 50 * MB;
/** Requests that clients sent before time stood still may change something for a while. */
const TRIES_MS_MAX = 5000;
const RETRY_MS = 20;
/** Storage's own files; the others in a data directory are the process's. */
const STORAGE_FILE = /^(log-\d+|snapshot-\d+|durable|reserve)$/;

/** Rejects with a sentence that says what could not be copied. */
export async function copyCluster(options: CopyingOptions): Promise<ClusterCopy> {
  const { cluster, name, stream } = options;
  const buggy = stream.view().nodes.find(({ bug }) => bug !== undefined);
  if (buggy !== undefined) {
    const found = `node ${buggy.nodeId} was started with a bug that a simulation does not have`;
    throw refusal(`expected nodes without bugs, but ${found}`);
  }
  const untilMs = performance.now() + TRIES_MS_MAX;
  for (;;) {
    if (!cluster.frozen()) throw refusal("expected time to stand still; freeze the cluster first");
    const before = await memories(options);
    const nodes = typeof before === "string" ? null : await withDisks(options, before);
    const after = await memories(options);
    // Nothing has happened meanwhile, so all of it is of one moment.
    if (nodes !== null && isDeepStrictEqual(before, after)) {
      const timing = cluster.timing();
      const links = cluster.links().map(linkToWire);
      return { cluster: name, nodes, links, ...(timing !== null && { timing }) };
    }
    if (performance.now() > untilMs) {
      const reason = "expected a moment in which nothing happens, but clients write";
      throw refusal(typeof after === "string" ? after : reason);
    }
    await sleep(RETRY_MS);
  }
}

const refusal = (reason: string) => notNow(`cannot copy the cluster: ${reason}`);

/** By node; empty: it does not run. Else why not all could be had. */
async function memories({
  cluster,
  stream,
}: CopyingOptions): Promise<ReadonlyMap<number, string> | string> {
  await stream.caughtUp();
  const found = new Map<number, string>();
  let problem = "";
  await Promise.all(
    cluster.processes().map(async ({ nodeId, health }) => {
      try {
        const isRunning = health === "running";
        found.set(nodeId, isRunning ? (await cluster.route(nodeId).control.copy({})).memory : "");
      } catch (error) {
        problem = `of node ${nodeId}, ${ConnectError.from(error).rawMessage}`;
      }
    }),
  );
  return problem || found;
}

/** null: a file was taken away in the midst of it. */
async function withDisks(
  { cluster, stream, dataDirOf }: CopyingOptions,
  found: ReadonlyMap<number, string>,
): Promise<NodeCopy[] | null> {
  const seen = new Map(stream.view().nodes.map((node) => [node.nodeId, node]));
  const nodes: NodeCopy[] = [];
  let bytes = 0;
  for (const { nodeId, incarnation } of cluster.processes()) {
    const directory = dataDirOf(nodeId);
    const files = await readFiles(directory);
    if (files === null) return null;
    bytes += files.reduce((sum, { data }) => sum + data.length, 0);
    if (bytes > BYTES_MAX) {
      throw refusal(`expected at most ${BYTES_MAX / MB} MB on the nodes' disks, found more`);
    }
    const { disk, clockRate = 1 } = seen.get(nodeId) ?? {};
    nodes.push({
      nodeId: BigInt(nodeId),
      incarnation: BigInt(incarnation),
      directoryId: await directoryIdIn(directory),
      files,
      ...(disk !== undefined && { disk }),
      clockRate,
      memory: found.get(nodeId) ?? "",
    });
  }
  return nodes;
}

interface FileCopy {
  readonly path: string;
  readonly size: bigint;
  readonly data: Uint8Array<ArrayBuffer>;
}

async function readFiles(directory: string): Promise<FileCopy[] | null> {
  const files: FileCopy[] = [];
  // A node that has lost its directory has nothing.
  const names = await readdir(directory).catch(() => []);
  for (const path of names.filter((each) => STORAGE_FILE.test(each)).toSorted()) {
    const all = await readFile(join(directory, path)).catch(() => null);
    if (all === null) return null;
    // The log is allocated ahead of what is written.
    const end = all.findLastIndex((byte) => byte !== 0) + 1;
    files.push({ path, size: BigInt(all.length), data: new Uint8Array(all.subarray(0, end)) });
  }
  return files;
}

async function directoryIdIn(directory: string): Promise<bigint> {
  const text = await readFile(join(directory, "identity"), "utf8").catch(() => "");
  return /^\d+\s*$/.test(text) ? BigInt(text.trim()) : 0n;
}
