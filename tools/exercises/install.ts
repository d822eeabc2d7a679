/** Puts a task or our solution into the core, and keeps the student's version. */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { FunctionName } from "../../packages/raft/test/figure-2/index.ts";
import { PATHS, readFunction, type Version } from "./source.ts";

/** This folder is outside .raftarium, which users delete to discard a cluster's data. */
export const SAVED_FOLDER = ".exercises";

/** Returns the path of the file that has the student's version, or null if there was none. */
export function install(root: string, name: FunctionName, version: Version): string | null {
  const found = readFunction(root, name);
  if (found.version === version) return null;
  const savedPath = found.version === undefined ? save(root, name, found.text) : null;
  writeFileSync(join(root, PATHS[name]), found.replacedBy(version));
  return savedPath;
}

function save(root: string, name: FunctionName, text: string): string {
  mkdirSync(join(root, SAVED_FOLDER), { recursive: true });
  for (let number = 1; ; number++) {
    const path = join(SAVED_FOLDER, `${name}-${number}.txt`);
    if (existsSync(join(root, path))) continue;
    writeFileSync(join(root, path), text, { flag: "wx", flush: true });
    return path;
  }
}
