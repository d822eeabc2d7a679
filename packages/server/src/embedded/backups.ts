/** Implements `node.backup` and the option `restoreFrom`. */
import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import { isOutOfSpace } from "@raftarium/disk";
import { isNodeFile } from "@raftarium/disk/node-files";
import {
  UnsyncedFileError,
  describeMissingDirectory,
  isStream,
  replaceFile,
} from "@raftarium/disk/replace-file";
import { formatValue } from "@raftarium/state-machine";
import { Status, type RpcError } from "@raftarium/protocol/rpc";
import { RaftError, createRequestError, whenReadyForBackup } from "@raftarium/services";
import type { BackupChunk, HostedStateMachine } from "@raftarium/services";
import { hasStartedBefore } from "../base/incarnation.ts";
import type { Log } from "../base/logger.ts";
import type { NodeConfig } from "../config/load.ts";
import type { LoadedStateMachine } from "../runtime/state-machine-loader.ts";
import { createBackup } from "../services/host.ts";
import type { RequestOptions } from "./api.ts";

export const BACKUP_ACTION = "save a backup";

export interface BackupSource {
  readonly config: NodeConfig;
  readonly hosted: HostedStateMachine;
  /** Runs a task that enters the node, and stops the node if it throws. */
  readonly enter: (task: () => void) => void;
  /** Returns true until the node closes its state machine, which may be after `stop()` was called. */
  readonly isOpen: () => boolean;
  /** Resolves once `find` returns a value. Rejects after the timeout, an abort or a stop. */
  readonly waitFor: <Value>(find: () => Value | null) => Promise<Value>;
}

/**
 * Replaces the file by a backup that has every write that was acknowledged before the call.
 *
 * @throws RaftError
 */
export async function saveNodeBackup(
  path: unknown,
  { signal }: RequestOptions,
  source: BackupSource,
): Promise<void> {
  const file = await checkPath(path);
  const { first, rest } = await beginBackup(source);
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let chunk: BackupChunk | undefined = first; chunk; chunk = readChunk(rest)) {
      yield chunk.bytes;
      if (!source.isOpen()) throw createRequestError(BACKUP_ACTION, "stopped", false);
      if (signal?.aborted === true)
        throw createRequestError(BACKUP_ACTION, "aborted", false, { cause: signal.reason });
    }
  }
  try {
    await replaceFile(file, chunks());
  } catch (error) {
    if (error instanceof RaftError) throw error;
    throw wrapError(isOutOfSpace(error) ? "overloaded" : "refused", error);
  } finally {
    rest.return(undefined);
  }
}

function wrapError(code: RaftError["code"], cause: unknown): RaftError {
  const reason = cause instanceof Error ? cause.message : formatValue(cause);
  const outcome = cause instanceof UnsyncedFileError ? "unknown" : "failed";
  return new RaftError(code, outcome, `cannot ${BACKUP_ACTION}: ${reason}`, { cause });
}

/** Returns the absolute path. */
async function checkPath(path: unknown): Promise<string> {
  const file = typeof path === "string" && path !== "" ? resolve(path) : null;
  let problem: string | null;
  try {
    problem =
      file !== null && (await isReplaceable(file))
        ? await describeMissingDirectory(file)
        : `expected the path of a regular file that is not one of a node's, got ${formatValue(path)}`;
  } catch (error) {
    throw wrapError("invalid", error);
  }
  if (problem === null) return file!;
  throw new RaftError("invalid", "failed", `cannot ${BACKUP_ACTION}: ${problem}`);
}

async function isReplaceable(file: string): Promise<boolean> {
  if (isNodeFile(file) || (await isStream(file))) return false;
  const target = await stat(file).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT") return null;
    throw error;
  });
  return target === null || target.isFile();
}

/** A byte-level state machine's `snapshot` may throw. */
function readChunk(chunks: OpenBackup["rest"]): BackupChunk | undefined {
  try {
    return chunks.next().value;
  } catch (error) {
    throw wrapError("rejected", error);
  }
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
  isOpen,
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
      state = wrapError("rejected", error);
    }
  };
  const find = (): OpenBackup | Error | null => {
    if (state === "idle" && isOpen()) {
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
