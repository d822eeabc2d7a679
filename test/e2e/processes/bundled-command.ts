/** Bundles `raftarium` as the npm package does. A bundle starts in half the time of its sources. */
import { copyFileSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buildPrograms } from "../../../apps/raftarium/pack/programs.ts";

const root = join(import.meta.dirname, "../../..");

/** Returns the path of the command. It lacks the package's web UI, helpers and libraries. */
export async function bundleCommandIn(directory: string): Promise<string> {
  await buildPrograms(root, join(directory, "dist"));
  copyFileSync(join(root, "package.json"), join(directory, "package.json"));
  return join(directory, "dist/raftarium.js");
}

/** Returns the shared build that `BUILT_COMMAND` names, or else makes a temporary one. */
export async function bundledCommand(): Promise<string> {
  return process.env["BUILT_COMMAND"] ?? bundleCommandIn(mkdtempSync(join(tmpdir(), "command-")));
}
