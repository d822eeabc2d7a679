/** Implements `node.backup` and the option `restoreFrom`. */
import { basename, dirname, resolve } from "node:path";
import { describeMissingDirectory, isStream, replaceFile } from "@raftarium/disk/replace-file";
import { formatValue } from "@raftarium/state-machine";
import { Status, type RpcError } from "@raftarium/protocol/rpc";
import { RaftError, createRequestError, whenReadyForBackup } from "@raftarium/services";
import type { BackupChunk, HostedStateMachine } from "@raftarium/services";
import { hasStartedBefore } from "../base/incarnation.ts";
import type { Log } from "../base/logger.ts";
import type { NodeConfig } from "../config/load.ts";
import { isNodeFileName } from "../data-dir/node-files.ts";
import type { LoadedStateMachine } from "../runtime/state-machine-loader.ts";
import { createBackup } from "../services/host.ts";
import type { RequestOptions } from "./api.ts";

export const BACKUP_ACTION = "save a backup";

export interface BackupSource {
  readonly config: NodeConfig;
  readonly hosted: HostedStateMachine;
  /** Runs a task that enters the node, and stops the node if it throws. */
  readonly enter: (task: () => void) => void;
  readonly isRunning: () => boolean;
  /** Resolves once `find` returns a value. Rejects after the timeout, an abort or a stop. */
  readonly waitFor: <Value>(find: () => Value | null) => Promise<Value>;
}

/** Replaces the file by a backup that has every write that was acknowledged before the call. */
export async function saveNodeBackup(
  path: unknown,
  { signal }: RequestOptions,
  source: BackupSource,
): Promise<void> {
  const file = await checkPath(path, source.config.dataDir);
  const missing = await describeMissingDirectory(file);
  if (missing !== null)
    throw new RaftError("invalid", "failed", `cannot ${BACKUP_ACTION}: ${missing}`);
  const { first, rest } = await beginBackup(source);
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let chunk: BackupChunk | undefined = first; chunk; chunk = rest.next().value) {
      yield chunk.bytes;
      // A node that has stopped has closed its state machine.
      if (!source.isRunning()) throw createRequestError(BACKUP_ACTION, "stopped", false);
      if (signal?.aborted === true)
        throw createRequestError(BACKUP_ACTION, "aborted", false, { cause: signal.reason });
    }
  }
  await replaceFile(file, chunks()).finally(() => rest.return(undefined));
}

async function checkPath(path: unknown, dataDir: string): Promise<string> {
  const file = typeof path === "string" && path !== "" ? resolve(path) : null;
  const isNodeFile = file !== null && dirname(file) === dataDir && isNodeFileName(basename(file));
  if (file !== null && !isNodeFile && !(await isStream(file))) return file;
  const expected = "the path of a regular file that is not one of the node's";
  const message = `cannot ${BACKUP_ACTION}: expected ${expected}, got ${formatValue(path)}`;
  throw new RaftError("invalid", "failed", message);
}

interface OpenBackup {
  readonly first: BackupChunk;
  readonly rest: Generator<BackupChunk, undefined>;
}

/** Opens a snapshot of the state. While the node reaches no quorum, it tries again until the timeout. */
async function beginBackup({
  config,
  hosted,
  enter,
  isRunning,
  waitFor,
}: BackupSource): Promise<OpenBackup> {
  let state: OpenBackup | Error | "idle" | "reading" | "abandoned" = "idle";
  const onReady = (refusal: RpcError | null): void => {
    if (state === "abandoned") return;
    if (refusal !== null) {
      const isDiverged = refusal.code === Status.DATA_LOSS;
      state = isDiverged ? new RaftError("diverged", "failed", refusal.details) : "idle";
      return;
    }
    try {
      const rest = createBackup(config.cluster, hosted);
      // Only a generator that has started releases the snapshot when it is closed.
      state = { first: rest.next().value!, rest };
    } catch (error) {
      state = error as Error;
    }
  };
  const find = (): OpenBackup | Error | null => {
    if (state === "idle" && isRunning()) {
      state = "reading";
      enter(() => whenReadyForBackup(hosted, false, onReady));
    }
    return typeof state === "string" ? null : state;
  };
  const found = await waitFor(find).catch((error: unknown) => {
    if (typeof state !== "string" && "rest" in state) state.rest.return(undefined);
    state = "abandoned";
    throw error;
  });
  if (found instanceof Error) throw found;
  return found;
}

/** Restores the backup as a cluster of one, which the other nodes then join. */
export async function restoreAlone(
  path: string,
  config: NodeConfig,
  loadMachine: () => Promise<LoadedStateMachine>,
  log: Log,
): Promise<void> {
  if (hasStartedBefore(config.dataDir)) {
    throw new Error(
      `cannot start: expected ${config.dataDir} to be empty for restoreFrom, found a node's data; ` +
        "remove that option after the first start, or a lost disk would restore the backup again",
    );
  }
  if (config.peers.length > 1 && !config.join) {
    throw new Error(
      `cannot start: expected only this node in peers for restoreFrom, found ${config.peers.length} ` +
        "nodes; omit peers, restore this node alone, and start the others with join",
    );
  }
  const { restore } = await import("../commands/restore.ts");
  log.info(await restore(config, "", path, log, { loadMachine }));
}
