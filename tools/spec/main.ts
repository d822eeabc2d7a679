/** The `pnpm spec` command, which checks the core against its specification in Quint. */
import { parseArgs } from "node:util";
import { print, runCommand, parseIntegerOption } from "../../test/support/command.ts";
import { loadInspectableCore } from "../../test/deterministic/explore/inspectable-core.ts";
import type { Mutant } from "../mutants/mutant.ts";
import { MUTANTS } from "../mutants/mutants.ts";
import { describeCounterexample, findCounterexample } from "./search.ts";
import { loadSpecification } from "./specification.ts";
import { describeRejection, validateSeed } from "./validate.ts";

const USAGE = `usage: pnpm spec [options]

Runs ordinary simulator seeds, and checks that the specification in packages/raft/spec allows every
step of every core, including the state after the step. The first run installs Quint.

  --seeds N       the number of seeds (default 100, or 1000 with --search)
  --seed S        the first seed (default 1)
  --mutant TEXT   plant the bug of the core whose description contains TEXT (see pnpm mutants --list)
  --search        check the specification's own invariants in random runs of it instead
  --without RULE  search with this rule removed from the specification
  --rules         print the names of the rules and invariants, and exit
  --help          show this help

Exit code 0: every step was allowed, or no invariant was violated. 1: otherwise. 64: invalid options.
`;

const PROGRESS_INTERVAL_MS = 5_000;

interface Options {
  readonly help: boolean;
  readonly seeds: readonly [first: number, last: number];
  readonly mutant: Mutant | null;
  readonly isSearch: boolean;
  readonly removedRule: string | null;
  readonly listsRules: boolean;
}

await runCommand({ usage: USAGE, readOptions, run: main });

function readOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seeds: { type: "string" },
      seed: { type: "string", default: "1" },
      mutant: { type: "string" },
      search: { type: "boolean", default: false },
      without: { type: "string" },
      rules: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  const { help, mutant, without = null } = values;
  const isSearch = values.search || without !== null;
  if (isSearch && mutant !== undefined) {
    throw new Error(
      "cannot use --mutant in a search, which does not run the core: omit one of them",
    );
  }
  if (without !== null && !loadSpecification().rules.includes(without)) {
    throw new Error(`cannot read --without: expected a name that --rules prints, got "${without}"`);
  }
  const first = parseIntegerOption("--seed", values.seed, 0);
  const count = parseIntegerOption("--seeds", values.seeds ?? (isSearch ? "1000" : "100"), 1);
  return {
    help,
    seeds: [first, first + count - 1],
    mutant: mutant === undefined ? null : findMutant(mutant),
    isSearch,
    removedRule: without,
    listsRules: values.rules,
  };
}

function findMutant(text: string): Mutant {
  const [found, ...others] = MUTANTS.filter(
    ({ bug, packageName }) => packageName === "raft" && bug.includes(text),
  );
  if (found !== undefined && others.length === 0) return found;
  throw new Error(
    `cannot read --mutant: expected "${text}" to match one bug of the core, ` +
      `found ${found === undefined ? 0 : others.length + 1}`,
  );
}

async function main(options: Options): Promise<number> {
  if (!options.listsRules) return options.isSearch ? search(options) : validate(options);
  for (const rule of loadSpecification().rules) print(rule);
  return 0;
}

async function validate({ seeds, mutant }: Options): Promise<number> {
  const spec = loadSpecification();
  const createRaft = mutant === null ? undefined : await loadInspectableCore(mutant.patches);
  const startMs = performance.now();
  let stepCount = 0;
  for (const seed of withProgress(seeds)) {
    const validation = validateSeed(spec, seed, { createRaft });
    stepCount += validation.stepCount;
    const { rejection, violation } = validation;
    if (rejection !== null) print(describeRejection(seed, rejection));
    else if (violation === null) continue;
    else
      print(`Seed ${seed} ended at a violation that the simulator found: ${violation.explanation}`);
    const planted = mutant === null ? "" : ` --mutant ${JSON.stringify(mutant.bug)}`;
    print(`To repeat it: pnpm spec --seed ${seed} --seeds 1${planted}`);
    return 1;
  }
  const seconds = Math.round((performance.now() - startMs) / 1000);
  print(
    `The specification allows all ${stepCount.toLocaleString("en-US")} steps of seeds ` +
      `${seeds.join(" to ")}. The check took ${seconds} s.`,
  );
  return 0;
}

function search({ seeds, removedRule }: Options): number {
  const spec = loadSpecification(removedRule);
  for (const seed of withProgress(seeds)) {
    const counterexample = findCounterexample(spec, seed);
    if (counterexample === null) continue;
    print(describeCounterexample(counterexample));
    return 1;
  }
  print(`Random runs ${seeds.join(" to ")} violated no invariant. That is not a proof.`);
  return 0;
}

function* withProgress([first, last]: Options["seeds"]): Generator<number> {
  let reportedMs = performance.now();
  for (let seed = first; seed <= last; seed += 1) {
    if (performance.now() - reportedMs >= PROGRESS_INTERVAL_MS) {
      reportedMs = performance.now();
      process.stderr.write(`${seed - first} of ${last - first + 1} seeds checked\n`);
    }
    yield seed;
  }
}
