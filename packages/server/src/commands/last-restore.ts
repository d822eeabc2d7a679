/**
 * The files that keep a restore from repeating a number which the clock has not chosen. They lie
 * beside a node's data directory and beside its configuration file, so they outlive a change of either.
 */
import { realpathSync, statSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { readNumberFile, writeDurably } from "../base/durable-file.ts";
import type { FounderFile } from "../config/founder-files.ts";

/**
 * `last-restore` has the number that the next restore must exceed, and `last-cluster-id` has the
 * cluster id of the last `--unsafe-keep-revisions`.
 */
type RestoreRecord = "last-restore" | "last-cluster-id";

/** Returns the numbers in all files that exist. */
export function readLastRestores(nodes: readonly FounderFile[], record: RestoreRecord): number[] {
  const files = nodes.flatMap((node) => {
    const dataDir = resolve(node.config.dataDir);
    // Version 0.17.0 named the file after the directory.
    return [
      ...locateFiles(node, record),
      join(dirname(dataDir), `.${basename(dataDir)}.${record}`),
    ];
  });
  return files.flatMap((file) => readNumberFile(file, "delete that file") ?? []);
}

/** Only warns if no file can be written, because a container often has no writable place but its volume. */
export function recordLastRestore(
  node: FounderFile,
  record: RestoreRecord,
  usedNumber: number,
  warn: (message: string) => void,
): void {
  const files = locateFiles(node, record);
  const errors: string[] = [];
  for (const file of files) {
    try {
      writeDurably(file, `${usedNumber}\n`);
    } catch (error) {
      errors.push((error as Error).message);
    }
  }
  if (errors.length < files.length) return;
  warn(
    `cannot record this restore or recovery of node ${node.config.id} (${errors.join("; ")}), so ` +
      "nothing will keep a later restore from repeating its revisions",
  );
}

function locateFiles({ file, config }: FounderFile, record: RestoreRecord): string[] {
  const paths = [resolve(config.dataDir)];
  // An embedded node has no file, and a pipe is in no directory.
  if (statSync(file, { throwIfNoEntry: false })?.isFile() === true) paths.push(realpathSync(file));
  const name = `.raftarium-node-${config.id}.${record}`;
  return [...new Set(paths.map((path) => join(dirname(path), name)))];
}
