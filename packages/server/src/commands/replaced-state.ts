/**
 * Protects the state on disk that a restore is about to replace. The state machine's module chooses
 * its files, so they may belong to another node, whatever `dataDir` says.
 */
import { join, resolve } from "node:path";
import type { HostedCustom } from "@raftarium/services";
import type { NodeConfig } from "../config/load.ts";
import { backupOf, saveBackup, type BackupMetadata } from "../data-dir/backup-file.ts";
import { readRestoredIndex } from "../data-dir/restore-record.ts";
import type { RestoreStart } from "./restore-start.ts";

/** The person or the script that runs the restore. */
export interface Operator {
  /** Asks a yes-or-no question. It is null if nobody can answer, which counts as no. */
  readonly confirm: ((question: string) => Promise<boolean>) | null;
  readonly warn: (message: string) => void;
}

/**
 * Resolves once the state may be replaced. Rejects unless the operator agrees, or if no copy can be written.
 *
 * @param configs the nodes that are restored through this state machine
 */
export async function protectStoredState(
  configs: readonly NodeConfig[],
  { machine, replica, name }: Omit<HostedCustom, "node">,
  start: RestoreStart,
  { confirm, warn }: Operator,
): Promise<void> {
  const storedIndex = replica.startIndex;
  if (!replica.isOnDisk) return;
  if (storedIndex === 0 && isEmpty(machine)) return;
  // An unfinished restore of these directories wrote the state, and no command has changed it since.
  if (storedIndex > 0 && configs.some(({ dataDir }) => storedIndex === readRestoredIndex(dataDir)))
    return;
  const config = configs[0]!;
  const state = `the state that ${config.stateMachine} has stored on disk, up to index ${storedIndex}`;
  // A state at index 0 may be the initial one, so it gets a copy but no question.
  if (storedIndex > 0) await requireConsent(state, confirm);
  const metadata: BackupMetadata = {
    cluster: config.cluster,
    stateMachine: "custom",
    ...(name !== undefined && { stateMachineName: name }),
    term: start.term,
    timeMs: start.timeMs,
    // A restore of the copy must also skip the indexes of the cluster that begins now.
    index: Math.max(storedIndex, start.index),
    takenAt: new Date().toISOString(),
  };
  let readProblem = "";
  function* chunks(): Generator<Uint8Array> {
    try {
      for (const { bytes } of backupOf(metadata, machine.snapshot())) yield bytes;
    } catch (error) {
      readProblem = String(error);
      throw error;
    }
  }
  const warning = `this restore replaces ${state}. If a running node uses the same files, stop it now, because no copy has its later writes.`;
  const [dataDir, stem] = [resolve(config.dataDir), `replaced-${storedIndex}`];
  try {
    // A trial's directory is soon deleted, so the copy goes beside it, unless only a volume is writable.
    const file = await saveBackup(`${dataDir}.${stem}`, chunks()).catch((error: unknown) => {
      if ((error as NodeJS.ErrnoException).code === "EIO") throw error;
      return saveBackup(join(dataDir, stem), chunks());
    });
    warn(`${warning} To get that state back, restore its copy: ${file}`);
  } catch (cause) {
    if (readProblem !== "") {
      if (storedIndex === 0) await requireConsent(state, confirm);
      return warn(`${warning} That state cannot be read, so no copy was saved: ${readProblem}`);
    }
    throw new Error(
      `cannot restore: expected to save a copy of ${state}, got an error: ` +
        `${(cause as Error).message}; free some space, or move the state machine's files aside`,
      { cause },
    );
  }
}

async function requireConsent(state: string, confirm: Operator["confirm"]): Promise<void> {
  const question = `This restore replaces ${state}.
A node that uses the same files loses its writes since the backup, even if its dataDir differs.
Replace that state?`;
  if (confirm === null) {
    throw new Error(
      `cannot restore: expected a state machine without data, found ${state}; give it separate ` +
        "files, or stop the node that uses them and move them aside. 'raftarium restore' " +
        "replaces them with --accept-data-loss (docs/guides/state-on-disk.md)",
    );
  }
  if (!(await confirm(question))) {
    throw new Error(
      "the restore was canceled, and nothing was changed; to try a backup, give its state " +
        "machine separate files (docs/guides/state-on-disk.md)",
    );
  }
}

function isEmpty(machine: HostedCustom["machine"]): boolean {
  try {
    const chunks = machine.snapshot();
    const { done = false } = chunks.next();
    chunks.return?.();
    return done;
  } catch {
    // Saving the copy reports the error.
    return false;
  }
}
