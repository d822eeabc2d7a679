/**
 * `--bug NAME`, in a checkout: one node is bundled with a classic bug, so that people see it caught. The
 * patches are those of test/tools/mutants; no program that is shipped has this file.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Command } from "commander";
import type { Plugin } from "esbuild";

interface Patch {
  readonly file: string;
  readonly from: string;
  readonly to: string;
}

/** As test/tools/mutants/shown.ts has them. */
interface ShownBug {
  readonly bug: string;
  readonly see: string;
  readonly packageName: string;
  readonly patches: readonly Patch[];
}

interface Shown {
  readonly SHOWN_NAMES: readonly string[];
  readonly shownBug: (name: string) => ShownBug | null;
}

/** The node that has it. */
export const BUGGY_NODE_ID = 1;

export function addBugOption(command: Command): void {
  command.option("--bug <name>", `start node ${BUGGY_NODE_ID} with a known bug, to see it caught`);
}

/** @throws Error if there is no such bug: it lists those there are. */
export async function findBug(root: string, name: string): Promise<ShownBug> {
  const file = pathToFileURL(join(root, "test/tools/mutants/shown.ts")).href;
  const { shownBug, SHOWN_NAMES } = (await import(file)) as Shown;
  const found = shownBug(name);
  if (found !== null) return found;
  throw new Error(
    `cannot start with a bug: expected --bug ${SHOWN_NAMES.join(" | ")}, got ${name}`,
  );
}

/** Puts the bug into the sources on their way into the bundle. */
export function patching(root: string, { bug, packageName, patches }: ShownBug): Plugin {
  return {
    name: "known-bug",
    setup(build) {
      const src = join(root, "packages", packageName, "src");
      build.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
        const ofFile = patches.filter(({ file }) => join(src, file) === path);
        if (ofFile.length === 0) return null;
        let contents = await readFile(path, "utf8");
        for (const { file, from, to } of ofFile) {
          const parts = contents.split(from);
          if (parts.length !== 2) {
            throw new Error(`cannot patch "${bug}": expected ${file} to have this once: ${from}`);
          }
          contents = parts.join(to);
        }
        return { contents, loader: "ts" };
      });
    },
  };
}
