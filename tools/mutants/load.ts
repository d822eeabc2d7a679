/** Imports a copy of a package, bundled with its dependencies, that has a planted bug. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";
import type * as simulator from "@raftarium/simulator";
import type { Bug } from "./mutant.ts";
import { createOverlayPlugin, overlayOf, ROOT } from "./patches.ts";

export type Simulator = typeof simulator;

/**
 * Returns a simulator whose code has the bug.
 *
 * @throws Error if a patch no longer matches the source.
 */
export function loadMutant(bug: Bug): Promise<Simulator> {
  return loadPatched<Simulator>("simulator", bug);
}

/**
 * Returns the exports of a package. The bug may be in that package or in one that it imports.
 *
 * @throws Error if a patch no longer matches the source.
 */
export async function loadPatched<Exports>(packageName: string, bug: Bug): Promise<Exports> {
  const plugins = [createOverlayPlugin(overlayOf(bug))];
  const directory = mkdtempSync(join(tmpdir(), "raftarium-mutant-"));
  try {
    const outfile = join(directory, `${packageName}.mjs`);
    await build({
      entryPoints: [join(ROOT, "packages", packageName, "src/index.ts")],
      outfile,
      bundle: true,
      format: "esm",
      target: "node26",
      logLevel: "silent",
      plugins,
    });
    return (await import(/* @vite-ignore */ pathToFileURL(outfile).href)) as Exports;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
