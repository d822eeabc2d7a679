/**
 * Plants a bug by applying its patches in memory. Every tool runs the resulting overlay: in a bundle,
 * in a child process or in a copy of a package.
 */
import { readFileSync, realpathSync } from "node:fs";
import { join } from "node:path";
import type { Plugin } from "esbuild";
import type { Bug } from "./mutant.ts";

export const ROOT = realpathSync(join(import.meta.dirname, "../.."));

/** The source of modified files, by absolute path. */
export type SourceOverlay = ReadonlyMap<string, string>;

/**
 * Returns the files that a bug changes.
 *
 * @throws Error if a patch does not match exactly once.
 */
export function overlayOf({ bug, packageName, patches }: Bug): SourceOverlay {
  const overlay = new Map<string, string>();
  for (const { file, from, to } of patches) {
    const path = join(ROOT, "packages", packageName, "src", file);
    const parts = (overlay.get(path) ?? readFileSync(path, "utf8")).split(from);
    if (parts.length !== 2) {
      throw new Error(
        `cannot patch "${bug}": expected ${file} of ${packageName} ` +
          `to have this once, found it ${parts.length - 1} times: ${from}`,
      );
    }
    overlay.set(path, parts.join(to));
  }
  return overlay;
}

/** Makes esbuild read the files of `overlay` instead of those on disk. */
export function createOverlayPlugin(overlay: SourceOverlay): Plugin {
  // A narrow filter spares esbuild a call into JavaScript for every other file.
  const paths = [...overlay.keys()].map((path) => path.replaceAll(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
  const filter = new RegExp(`^(${paths.join("|")})$`);
  return {
    name: "overlay",
    setup: (bundler) =>
      bundler.onLoad({ filter }, ({ path }) => ({ contents: overlay.get(path)!, loader: "ts" })),
  };
}
