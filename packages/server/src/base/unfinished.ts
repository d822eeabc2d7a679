/** The marker files `restoring` and `recovering`, which keep a node from starting on a partial result. */
import { rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { readSmallText } from "@raftarium/system/bounded-files";
import { exists, syncDirectory, writeDurably } from "./durable-file.ts";

export const MARKERS = { restore: "restoring", recovery: "recovering" } as const;
export type MarkedCommand = keyof typeof MARKERS;

export function markUnfinished(dataDir: string, command: MarkedCommand): void {
  writeFileSync(join(dataDir, MARKERS[command]), "", { flush: true });
  syncDirectory(dataDir);
}

/** Marks the directory, and records the index at which the restore that writes it begins. */
export function markRestoring(dataDir: string, index: number): void {
  writeDurably(join(dataDir, MARKERS.restore), `${index}\n`);
}

/** Returns the index of the unfinished restore that has begun to write all these directories, or null. */
export function readRestoringIndex(dataDirs: readonly string[]): number | null {
  const [first = 0, ...others] = dataDirs.map((dataDir) =>
    isUnfinished(dataDir, "restore") ? Number(readSmallText(join(dataDir, MARKERS.restore))) : 0,
  );
  return first > 0 && others.every((index) => index === first) ? first : null;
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
