/** Tells a node's files from those of its state machine and its operator. */
import { realpathSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { isStorageFile } from "@raftarium/storage";
import { LOCK_FILE } from "./lock.ts";

/** The files that a node writes beside those of its storage. */
const NODE_FILES: readonly string[] = [
  "addresses",
  "diverged",
  "founders",
  "identity",
  "incarnation",
  "incarnation.copy",
  "initial-fields",
  LOCK_FILE,
  "recovering",
  "restored",
  "restoring",
  "state-machine",
];

export function isNodeFileName(name: string): boolean {
  return isStorageFile(name) || NODE_FILES.includes(name.replace(/\.new$/, ""));
}

const exists = (path: string): boolean => statSync(path, { throwIfNoEntry: false }) !== undefined;

/** Recognizes any node's data directory by its lock file, whichever link or mount leads there. */
export function isNodeFile(path: string): boolean {
  return [path, exists(path) ? realpathSync(path) : path].some(
    (file) => isNodeFileName(basename(file)) && exists(join(dirname(file), LOCK_FILE)),
  );
}
