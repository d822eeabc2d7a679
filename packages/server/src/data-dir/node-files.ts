/** Tells a node's files from those of its state machine and its operator. */
import { isStorageFile } from "@raftarium/storage";

/** The files that a node writes beside those of its storage. */
const NODE_FILES: readonly string[] = [
  "addresses",
  "diverged",
  "founders",
  "identity",
  "incarnation",
  "incarnation.copy",
  "initial-fields",
  "lock.db",
  "recovering",
  "restored",
  "restoring",
  "state-machine",
];

export function isNodeFileName(name: string): boolean {
  return isStorageFile(name) || NODE_FILES.includes(name.replace(/\.new$/, ""));
}
