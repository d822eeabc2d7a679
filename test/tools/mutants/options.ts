/** Parses the command line of `pnpm mutants`. */
import { parseArgs } from "node:util";
import { MUTANTS } from "./mutants.ts";
import type { Mutant } from "./mutant.ts";
import { wholeNumber } from "../../support/command.ts";

export const USAGE = `usage: pnpm mutants [options]

Injects each classic Raft bug into a copy of the source and reports which checks detect it: the
simulation (the first seed at which each oracle reports a violation), the model checker (the
number of steps to a violation) and the package's unit tests (the number that fail). Progress
is printed on stderr.

  --only TEXT       run only the bugs whose description contains TEXT
  --first N         start at the Nth bug (default 1)
  --count N         run at most N bugs (default: all)
  --oracle-seeds N  run up to N seeds for each oracle to detect the bug (default 200)
  --seeds N         if no oracle has detected it, continue up to seed N (default 1000)
  --simulation      run only the simulation, without the model checker and unit tests
  --no-bug          run the unmodified code for --seeds N under each preset, and expect
                    no violation
  --help            show this help

Prints a Markdown table. Exit code 0: every bug was detected (with --no-bug: no violation occurred).
1: a bug was missed (with --no-bug: a violation occurred). 64: invalid options.
`;

export interface Options {
  readonly help: boolean;
  readonly chosen: readonly Mutant[];
  readonly oracleSeeds: number;
  readonly seedsMax: number;
  readonly simulationOnly: boolean;
  readonly noBug: boolean;
}

/**
 * Parses the arguments.
 *
 * @throws Error with a message for the user if an argument is invalid.
 */
export function readOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: { type: "string", default: "" },
      first: { type: "string", default: "1" },
      count: { type: "string", default: "1000" },
      "oracle-seeds": { type: "string", default: "200" },
      simulation: { type: "boolean", default: false },
      "no-bug": { type: "boolean", default: false },
      seeds: { type: "string", default: "1000" },
      help: { type: "boolean", default: false },
    },
  });
  return {
    help: values.help,
    chosen: choose(
      values.only,
      wholeNumber("--first", values.first, 1),
      wholeNumber("--count", values.count, 1),
    ),
    oracleSeeds: wholeNumber("--oracle-seeds", values["oracle-seeds"], 1),
    simulationOnly: values.simulation,
    noBug: values["no-bug"],
    seedsMax: wholeNumber("--seeds", values.seeds, 1),
  };
}

function choose(only: string, first: number, count: number): readonly Mutant[] {
  const named = MUTANTS.filter(({ bug }) => bug.includes(only));
  const chosen = named.slice(first - 1, first - 1 + count);
  if (chosen.length > 0) return chosen;
  if (named.length === 0) {
    throw new Error(
      `cannot find the bug: expected part of a description in docs/proof/mutants.md, got "${only}"`,
    );
  }
  throw new Error(`cannot begin with bug ${first}: expected 1 to ${named.length}`);
}
