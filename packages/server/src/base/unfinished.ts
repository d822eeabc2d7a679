/** The marker files `restoring` and `recovering`, which keep a node from starting on a partial result. */
import { rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { exists, syncDirectory } from "./durable-file.ts";

export const MARKERS = { restore: "restoring", recovery: "recovering" } as const;
export type MarkedCommand = keyof typeof MARKERS;

export function markUnfinished(dataDir: string, command: MarkedCommand): void {
  writeFileSync(join(dataDir, MARKERS[command]), "", { flush: true });
  syncDirectory(dataDir);
}

export function markFinished(dataDir: string, command: MarkedCommand): void {
  rmSync(join(dataDir, MARKERS[command]), { force: true });
  syncDirectory(dataDir);
}

export function isUnfinished(dataDir: string, command: MarkedCommand): boolean {
  return exists(join(dataDir, MARKERS[command]));
}

/** @throws Error if a restore or a recovery has begun in the directory, and has not succeeded */
export function refuseUnfinished(dataDir: string): void {
  for (const command of ["restore", "recovery"] as const) {
    if (!isUnfinished(dataDir, command)) continue;
    throw new Error(
      `cannot start: expected complete data in ${resolve(dataDir)}, found the file ` +
        `${MARKERS[command]}, so a ${command} has failed or was interrupted; repeat the ${command}`,
    );
  }
}
