/** Tells a node's files from those of its state machine and its operator. */
import { realpathSync, statSync } from "node:fs";
import { basename, dirname } from "node:path";
import { isStorageFile } from "@raftarium/storage";
import { LOCK_FILE } from "./lock.ts";
import { followLinks } from "./replace-file.ts";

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

/** A pod stores its node's id in this file, which outlasts the others. */
export const POD_FILE = "member.json";

export function isNodeFileName(name: string): boolean {
  return isStorageFile(name) || NODE_FILES.includes(name.replace(/\.new$/, ""));
}

const exists = (path: string): boolean => statSync(path, { throwIfNoEntry: false }) !== undefined;

/** Recognizes any node's data directory by its lock file, whichever link or mount leads there. */
export function isNodeFile(path: string): boolean {
  return [path, exists(path) ? realpathSync.native(path) : followLinks(path)].some((file) => {
    const name = basename(file);
    // `join` would remove a `..` that follows a symbolic link.
    return (isNodeFileName(name) || name === POD_FILE) && exists(`${dirname(file)}/${LOCK_FILE}`);
  });
}
