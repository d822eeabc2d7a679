/** The command line of `pnpm mutants`. */
import { parseArgs } from "node:util";
import { MUTANTS } from "./mutants.ts";
import type { Mutant } from "./mutant.ts";
import { wholeNumber } from "../../support/command.ts";

export const USAGE = `usage: pnpm mutants [options]

Puts each of the classic bugs of Raft implementations into a copy of the source and shows what
finds it: the simulation (for each of its oracles the first seed at which that one, by itself,
accuses), the exhaustive search (in how many steps from the start), and the package's own tests
(how many fail). What has ended is printed on stderr.

  --only TEXT       only bugs whose sentence contains TEXT
  --first N         begin with the Nth bug (default 1)
  --count N         so many bugs (default: all)
  --oracle-seeds N  give up asking each oracle after so many seeds (default 200)
  --seeds N         if none accused by then: give up asking any after so many (default 1000)
  --simulation      only the simulation: no search, no own tests
  --no-bug          instead: --seeds N of each of their worlds without any bug, where nothing may
                    accuse
  --help            this text

Prints Markdown. Exit code 0: all were found (with --no-bug: nothing was accused). 1: one was not.
64: bad options.
`;

export interface Options {
  readonly help: boolean;
  readonly chosen: readonly Mutant[];
  readonly oracleSeeds: number;
  readonly seedsMax: number;
  readonly simulationOnly: boolean;
  readonly noBug: boolean;
}

/** @throws Error in words for the user. */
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
      `cannot find the bug: expected part of a sentence of docs/proof/mutants.md, got "${only}"`,
    );
  }
  throw new Error(`cannot begin with bug ${first}: expected 1 to ${named.length}`);
}
