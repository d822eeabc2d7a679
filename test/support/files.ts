/** Lists the repository's files without git, which a downloaded archive does not have. */
import { readdirSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";

const ROOT = join(import.meta.dirname, "../..");

/** Each line of our .gitignore matches a name at any depth. */
const IGNORED = [".git", ...readFileSync(join(ROOT, ".gitignore"), "utf8").split(/\/?\r?\n/)];

function filesIn(folder: string): string[] {
  return readdirSync(join(ROOT, folder), { withFileTypes: true })
    .filter(({ name }) => !IGNORED.some((pattern) => posix.matchesGlob(name, pattern)))
    .flatMap((entry) => {
      const path = posix.join(folder, entry.name);
      return entry.isDirectory() ? filesIn(path) : [path];
    });
}

/** The sorted paths of all files that .gitignore does not exclude, relative to the root. */
export const repositoryFiles: readonly string[] = filesIn(".").toSorted();

export function filesMatching(...globs: readonly string[]): string[] {
  return repositoryFiles.filter((file) => globs.some((glob) => posix.matchesGlob(file, glob)));
}
