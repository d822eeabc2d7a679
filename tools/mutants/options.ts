/** Parses the command line of `pnpm mutants`. */
import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { BLIND_CORE_MUTANTS } from "./blind-core.ts";
import { BLIND_MUTANTS } from "./blind.ts";
import { MUTANTS } from "./mutants.ts";
import type { Bug, Mutant } from "./mutant.ts";
import { parseIntegerOption } from "../../test/support/command.ts";

export const USAGE = `usage: pnpm mutants [options]

Injects each classic Raft bug into a copy of the source and reports which checks detect it: the
simulation (the first seed at which each oracle reports a violation), the model checker (the
number of steps to a violation) and the package's unit tests (the number that fail). Progress
is printed on stderr.

With --ordinary, runs \`pnpm simulate\` against each bug instead, and
reports the first failing seed, the violated invariant, the CPU time and the share of bugs found.

With --refresh, checks that the seed of each bug in test/deterministic/simulation/seeds.txt still
detects it, and replaces a stale or missing seed with the first of --seeds N seeds that does.

  --list            print the descriptions of the bugs and exit
  --only TEXT       run only the bugs whose description contains TEXT (may be repeated)
  --blind           take the 29 bugs that were written without seeing the simulator
  --blind-core      take the 30 bugs of the core that were written in the same way
  --bugs FILE       take the bugs from a JSON file:
                    [{"bug", "packageName", "patches": [{"file", "from", "to"}]}]
  --first N         start at the Nth bug (default 1)
  --count N         run at most N bugs (default: all)
  --oracle-seeds N  run up to N seeds for each oracle to detect the bug (default 200)
  --seeds N         if no oracle has detected it, continue up to seed N (default 1000,
                    or 100000 with --refresh)
  --simulation      run only the simulation, without the model checker and unit tests
  --ordinary        run --seeds N ordinary seeds, and stop at the first failure
  --refresh         replace the stale seeds in seeds.txt
  --seed N          with --ordinary or --refresh: the first seed (default 1)
  --jobs N          with --ordinary: the number of seeds to run in parallel (default 1)
  --explain         with --ordinary: shrink the failing seed and print its trace
  --help            show this help

Prints a Markdown table. Exit code 0: every bug was detected.
1: a bug was missed. 64: invalid options.
`;

export interface Options {
  readonly help: boolean;
  readonly chosen: readonly Mutant[];
  readonly oracleSeeds: number;
  readonly seedsMax: number;
  readonly simulationOnly: boolean;
  readonly list: boolean;
  readonly ordinary: boolean;
  readonly refresh: boolean;
  readonly firstSeed: number;
  readonly jobs: number;
  readonly explain: boolean;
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
      list: { type: "boolean", default: false },
      only: { type: "string", multiple: true, default: [""] },
      blind: { type: "boolean", default: false },
      "blind-core": { type: "boolean", default: false },
      bugs: { type: "string" },
      ordinary: { type: "boolean", default: false },
      refresh: { type: "boolean", default: false },
      seed: { type: "string" },
      jobs: { type: "string" },
      explain: { type: "boolean" },
      first: { type: "string", default: "1" },
      count: { type: "string", default: "1000" },
      "oracle-seeds": { type: "string", default: "200" },
      simulation: { type: "boolean", default: false },
      seeds: { type: "string" },
      help: { type: "boolean", default: false },
    },
  });
  const misplaced = (["seed", "jobs", "explain"] as const).find(
    (name) => name in values && !(name === "seed" && values.refresh),
  );
  if (misplaced !== undefined && !values.ordinary) {
    throw new Error(`cannot use --${misplaced}: expected --ordinary too, got none`);
  }
  if (values.refresh && (values.ordinary || values.blind || values.bugs !== undefined)) {
    throw new Error(
      "cannot use --refresh with --ordinary, --blind or --bugs: expected one of them",
    );
  }
  const planted = values["blind-core"] ? BLIND_CORE_MUTANTS : MUTANTS;
  const builtIn = values.blind ? BLIND_MUTANTS : planted;
  return {
    help: values.help,
    chosen: choose(
      values.bugs === undefined ? builtIn : readBugs(values.bugs),
      values.only,
      parseIntegerOption("--first", values.first, 1),
      parseIntegerOption("--count", values.count, 1),
    ),
    oracleSeeds: parseIntegerOption("--oracle-seeds", values["oracle-seeds"], 1),
    simulationOnly: values.simulation,
    seedsMax: parseIntegerOption(
      "--seeds",
      values.seeds ?? (values.refresh ? "100000" : "1000"),
      1,
    ),
    list: values.list,
    ordinary: values.ordinary,
    refresh: values.refresh,
    firstSeed: parseIntegerOption("--seed", values.seed ?? "1", 1),
    jobs: parseIntegerOption("--jobs", values.jobs ?? "1", 1, 256),
    explain: values.explain === true,
  };
}

function readBugs(path: string): readonly Mutant[] {
  const bugs: unknown = JSON.parse(readFileSync(path, "utf8"));
  if (!Array.isArray(bugs) || !bugs.every(isBug)) {
    throw new Error(`cannot read --bugs: expected a list of bugs in ${path}, in the format below`);
  }
  return bugs;
}

function isBug(value: unknown): value is Bug {
  const { bug, packageName, patches } = (value ?? {}) as Partial<Bug>;
  return (
    typeof bug === "string" &&
    typeof packageName === "string" &&
    Array.isArray(patches) &&
    patches.length > 0 &&
    (patches as Bug["patches"]).every(({ file, from, to }) =>
      [file, from, to].every((text) => typeof text === "string"),
    )
  );
}

function choose(
  all: readonly Mutant[],
  only: readonly string[],
  first: number,
  count: number,
): readonly Mutant[] {
  const unknown = only.find((text) => !all.some(({ bug }) => bug.includes(text)));
  if (unknown !== undefined) {
    throw new Error(
      `cannot find the bug: expected part of a description that --list prints, got "${unknown}"`,
    );
  }
  const named = all.filter(({ bug }) => only.some((text) => bug.includes(text)));
  const chosen = named.slice(first - 1, first - 1 + count);
  if (chosen.length > 0) return chosen;
  throw new Error(`cannot begin with bug ${first}: expected 1 to ${named.length}`);
}
