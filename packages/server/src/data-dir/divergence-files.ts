/** The files in which a node records a divergence of its state machine. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { isOutOfSpace } from "@raftarium/disk";
import type { DivergenceRecord, Logger } from "@raftarium/services";
import { readNumberFile, writeDurably } from "../base/durable-file.ts";
import { saveBackup } from "./backup-file.ts";

export function divergenceRecordIn(dataDir: string): DivergenceRecord {
  const file = join(dataDir, "diverged");
  return {
    read: () => readNumberFile(file, "restore that file"),
    write(index) {
      try {
        writeDurably(file, `${index}\n`);
      } catch (error) {
        // A full disk does not stop a node. After a restart, the next hash finds the divergence.
        if (!isOutOfSpace(error)) throw error;
      }
    },
    forget: () => rmSync(file, { force: true }),
  };
}

/** Writes the backup of a diverged state, beside those of earlier repairs. */
export async function keepBackup(
  dataDir: string,
  divergedIndex: number,
  chunks: Iterable<Uint8Array>,
  log: Logger | undefined,
): Promise<Error | null> {
  try {
    const file = await saveBackup(join(dataDir, `diverged-${divergedIndex}`), chunks);
    log?.warn({}, `saved this node's state in ${file}; delete that file after inspecting it`);
    return null;
  } catch (cause) {
    const message = `cannot keep this node's state in ${dataDir}: ${(cause as Error).message}`;
    log?.error({}, message);
    return new Error(message, { cause });
  }
}
