/** The command-line options of `pnpm stryker`. */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { findChanges, resolvePath, type Target } from "./targets.ts";

export const ROOT = join(import.meta.dirname, "../..");
const CORE = "packages/raft/src";

export const USAGE = `usage: pnpm stryker [options] [PATH...]

Runs mutation testing on pure packages. Stryker makes one small change (a mutant) at a time, and runs
the package's unit tests that cover it. A mutant survives if no test fails.

PATH is a folder, a file or a line range, relative to the repository's root. The default is the Raft
core. Results are cached in .stryker/ until the source or the tests change.

  --since COMMIT  mutate only the lines that changed since COMMIT, except those that only moved and
                  files that git does not track. Without a PATH, this covers every pure package
                  except those that simulations test: simulator, sim-environment, sim-cluster,
                  lessons and machine-testing.
  --force         ignore cached results
  --summary       print the cached results without running any tests
  --help          print this help

Examples:
  pnpm stryker packages/storage/src/snapshot
  pnpm stryker packages/raft/src/quorum.ts:10-40
  pnpm stryker --since main packages/services

Prints the mutation score of each file and package, and the surviving mutants.

Exit code: 0 whatever the score is, 1 if --summary lacks a cached result, 64 for invalid options.
`;

export interface Options {
  readonly help: boolean;
  readonly force: boolean;
  readonly summary: boolean;
  readonly targets: readonly Target[];
}

/**
 * Parses the command line.
 *
 * @throws Error with a message for the user if an option is invalid.
 */
export function readOptions(args: readonly string[], root = ROOT): Options {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      since: { type: "string" },
      force: { type: "boolean", default: false },
      summary: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  const { since, ...flags } = values;
  const named =
    positionals.length > 0 ? positionals.flatMap((path) => resolvePath(root, path)) : undefined;
  if (since !== undefined) return { ...flags, targets: findChanges(root, since, named) };
  return { ...flags, targets: named ?? resolvePath(root, CORE) };
}
