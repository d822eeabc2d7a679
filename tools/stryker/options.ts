/** The command-line options of `pnpm stryker`. */
import { parseArgs } from "node:util";

export const USAGE = `usage: pnpm stryker [options] [FILE...]

Runs mutation testing on the Raft core. Stryker makes one small change (a mutant) at a time and runs
the core's tests that cover it; a mutant survives if no test fails. FILE is a file in
packages/raft/src, such as quorum.ts, or a line range, such as quorum.ts:10-40. The default is all
files. Results are cached in .stryker/ until the source or the tests change.

  --force     ignore cached results
  --summary   print the cached results without running any tests
  --help      print this help

Prints the mutation score of each file, and the surviving mutants.

Exit code: 0 if at least 90 % of the mutants were killed, 1 otherwise, 64 for invalid options.
`;

export interface Options {
  readonly help: boolean;
  readonly force: boolean;
  readonly summary: boolean;
  readonly files: readonly string[];
}

/**
 * Parses the command line.
 *
 * @throws Error with a message for the user if an option is invalid.
 */
export function readOptions(args: readonly string[]): Options {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      force: { type: "boolean", default: false },
      summary: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  return { ...values, files: positionals };
}
