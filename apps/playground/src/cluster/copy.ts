/**
 * Takes a consistent, read-only copy of a frozen cluster, from which a simulation can continue.
 * Running nodes provide a state dump, and the files of all nodes are read from their data
 * directories.
 */
import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { MessageInitShape } from "@bufbuild/protobuf";
import { ConnectError } from "@connectrpc/connect";
import { copiedSettingsToWire, type CopiedSettings } from "@raftarium/protocol/cluster-copy";
import type { CopyClusterResponseSchema, NodeCopySchema } from "@raftarium/protocol/playground";
import { EDITED, hasDelayedWrite, pickHostFaults } from "@raftarium/observer";
import type { ClusterController } from "./cluster.ts";
import { sleep } from "../base/clock.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import { failedPrecondition } from "../base/errors.ts";

type ClusterCopy = MessageInitShape<typeof CopyClusterResponseSchema>;
type NodeCopy = MessageInitShape<typeof NodeCopySchema>;

export interface ClusterCopyOptions {
  readonly cluster: Pick<ClusterController, "frozen" | "processes" | "route" | "links" | "timing">;
  readonly stream: Pick<ObservationStream, "view" | "caughtUp">;
  /** The cluster name in the nodes' configuration files. */
  readonly name: string;
  readonly dataDirOf: (nodeId: number) => string;
}

const MB = 1_000_000;
/** The size limit for a copy, because the browser must hold and simulate all of it. */
const BYTES_MAX = 50 * MB;
/** A file may be larger than `BYTES_MAX`, because its preallocated zeros do not count. */
const FILE_BYTES_MAX = 4 * BYTES_MAX;
/**
 * How long to retry copying the cluster. Retries are needed because requests sent before the freeze
 * can still change its state for a while.
 */
const RETRY_MS_MAX = 5000;
const RETRY_MS = 20;
/**
 * Matches the files of the storage layer. The other files in a data directory belong to the
 * process.
 */
const STORAGE_FILE = /^(log-\d+|snapshot-\d+|durable|reserve)$/;

/** Returns a consistent copy of the cluster. Rejects with the reason if none can be taken. */
export async function copyCluster(options: ClusterCopyOptions): Promise<ClusterCopy> {
  const { cluster, name, stream } = options;
  // The simulation is built from the same sources, so it has an edit too.
  const buggy = stream.view().nodes.find(({ bug }) => bug !== undefined && bug !== EDITED);
  if (buggy !== undefined) {
    const found = `node ${buggy.nodeId} was started with a bug that a simulation does not have`;
    throw copyError(`expected nodes without bugs, but ${found}`);
  }
  const untilMs = performance.now() + RETRY_MS_MAX;
  for (;;) {
    if (!cluster.frozen()) throw copyError("expected it to be frozen; freeze the cluster first");
    const before = await dumpStates(options);
    const nodes = typeof before === "string" ? null : await copyNodes(options, before);
    const after = await dumpStates(options);
    // Equal state dumps before and after reading the disks mean that the copy is consistent.
    if (nodes !== null && isDeepStrictEqual(before, after)) {
      return { cluster: name, nodes, ...copiedSettingsToWire(readSettings(options)) };
    }
    // Waiting cannot help, because only cluster time ends a delayed write.
    if (stream.view().nodes.some(hasDelayedWrite)) {
      const advice = "step past each write to disk in the pending events first";
      throw copyError(`expected no write in flight, but a slow disk delays one; ${advice}`);
    }
    if (performance.now() > untilMs) {
      const reason = "expected it to be idle, but clients are writing";
      throw copyError(typeof after === "string" ? after : reason);
    }
    await sleep(RETRY_MS);
  }
}

function readSettings({ cluster, stream }: ClusterCopyOptions): CopiedSettings {
  const { sites, extraDelayMs = 0, load, hasSteadyWrites = false } = stream.view();
  return {
    links: cluster.links(),
    sites,
    timing: cluster.timing(),
    extraDelayMs,
    requestsPerSecond: load?.requestsPerSecond ?? 0,
    hasSteadyWrites,
  };
}

const copyError = (reason: string) => failedPrecondition(`cannot copy the cluster: ${reason}`);

/**
 * Returns each node's state dump, which is empty for a node that is not running. Returns an error
 * message if a dump fails.
 */
async function dumpStates({
  cluster,
  stream,
}: ClusterCopyOptions): Promise<ReadonlyMap<number, string> | string> {
  await stream.caughtUp();
  const dumps = new Map<number, string>();
  let problem = "";
  await Promise.all(
    cluster.processes().map(async ({ nodeId, health }) => {
      try {
        const isRunning = health === "running";
        dumps.set(nodeId, isRunning ? (await cluster.route(nodeId).control.copy({})).memory : "");
      } catch (error) {
        problem = `node ${nodeId}: ${ConnectError.from(error).rawMessage}`;
      }
    }),
  );
  return problem || dumps;
}

/**
 * Combines the state dumps with the nodes' files. Returns null if a file was deleted during the
 * read.
 */
async function copyNodes(
  { cluster, stream, dataDirOf }: ClusterCopyOptions,
  dumps: ReadonlyMap<number, string>,
): Promise<NodeCopy[] | null> {
  const nodeViews = new Map(stream.view().nodes.map((node) => [node.nodeId, node]));
  const nodes: NodeCopy[] = [];
  let bytes = 0;
  for (const { nodeId, incarnation } of cluster.processes()) {
    const directory = dataDirOf(nodeId);
    const files = await readFiles(directory);
    if (files === null) return null;
    bytes += files.reduce((sum, { data }) => sum + data.length, 0);
    if (bytes > BYTES_MAX) throw tooLargeError();
    nodes.push({
      nodeId: BigInt(nodeId),
      incarnation: BigInt(incarnation),
      directoryId: await directoryIdIn(directory),
      files,
      ...pickHostFaults(nodeViews.get(nodeId) ?? {}),
      memory: dumps.get(nodeId) ?? "",
    });
  }
  return nodes;
}

const tooLargeError = (): Error =>
  copyError(`expected at most ${BYTES_MAX / MB} MB on the nodes' disks, found more`);

interface FileCopy {
  readonly path: string;
  readonly size: bigint;
  readonly data: Uint8Array<ArrayBuffer>;
}

async function readFiles(directory: string): Promise<FileCopy[] | null> {
  const files: FileCopy[] = [];
  // A missing data directory counts as empty.
  const names = await readdir(directory).catch(() => []);
  for (const path of names.filter((each) => STORAGE_FILE.test(each)).toSorted()) {
    const file = join(directory, path);
    if (((await stat(file).catch(() => null))?.size ?? 0) > FILE_BYTES_MAX) throw tooLargeError();
    const all = await readFile(file).catch(() => null);
    if (all === null) return null;
    // WAL segments are preallocated, so trim the trailing zeros.
    const end = all.findLastIndex((byte) => byte !== 0) + 1;
    files.push({ path, size: BigInt(all.length), data: new Uint8Array(all.subarray(0, end)) });
  }
  return files;
}

async function directoryIdIn(directory: string): Promise<bigint> {
  const text = await readFile(join(directory, "identity"), "utf8").catch(() => "");
  return /^\d+\s*$/.test(text) ? BigInt(text.trim()) : 0n;
}
