/** Bundles `raftarium` as the npm package does. A bundle starts in half the time of its sources. */
import { execFile } from "node:child_process";
import { copyFileSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

const root = join(import.meta.dirname, "../../..");

/** Returns the path of the command. It lacks the package's web UI, helpers and libraries. */
export async function bundleCommandIn(directory: string): Promise<string> {
  // A concurrent `bundleNode` would stop the esbuild service of this process.
  const script = join(root, "apps/raftarium/pack/programs.ts");
  await promisify(execFile)(process.execPath, [script, join(directory, "dist")]);
  copyFileSync(join(root, "package.json"), join(directory, "package.json"));
  return join(directory, "dist/raftarium.js");
}

/** Returns the shared build, which also has the web UI and the helpers, or else makes a temporary one. */
export async function bundledCommand(): Promise<string> {
  return process.env["BUILT_COMMAND"] ?? bundleCommandIn(mkdtempSync(join(tmpdir(), "command-")));
}
