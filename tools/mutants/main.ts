/**
 * The `pnpm mutants` command, which reports the checks that detect each mutant. See `options.ts`
 * for its flags.
 */
import { invariantName } from "@raftarium/narration";
import { print, markdownRow, runCommand } from "../../test/support/command.ts";
import { findViolation } from "../../test/deterministic/explore/find-violation.ts";
import { loadInspectableCore } from "../../test/deterministic/explore/inspectable-core.ts";
import { loadMutant } from "./load.ts";
import type { Mutant } from "./mutant.ts";
import { readOptions, USAGE, type Options } from "./options.ts";
import { runOracles, ORACLES, type OracleSearchLimits, type OracleVerdicts } from "./oracles.ts";
import { runOrdinarySeeds } from "./ordinary.ts";
import { refreshSeeds } from "./seeds.ts";
import { runUnitTests } from "./unit-tests.ts";

const ORACLES_MS_MAX = 60_000;
const ANY_MS_MAX = 90_000;
const NONE = "–";
const NOT_TRIED = "";

await runCommand({ usage: USAGE, readOptions, run: main });

async function main(options: Options): Promise<number> {
  if (options.list) {
    for (const { bug } of options.chosen) print(bug);
    return 0;
  }
  if (options.refresh) return refreshSeeds(options);
  return options.ordinary ? runOrdinarySeeds(options) : runMutants(options);
}

async function runMutants(options: Options): Promise<number> {
  const { chosen, oracleSeeds, seedsMax } = options;
  const limits = { oracleSeeds, seedsMax, oraclesMsMax: ORACLES_MS_MAX, anyMsMax: ANY_MS_MAX };
  const { reportEnd } = progressOf(chosen.length);
  const headings = ["Bug", "killed by seed", ...ORACLES];
  if (!options.simulationOnly) headings.push("`pnpm explore`: steps, invariant", "unit tests");
  print(markdownRow(headings));
  print(markdownRow(headings.map(() => "---")));
  let survivors = 0;
  for (const mutant of chosen) {
    const simulated = await runSimulation(mutant, limits);
    const cells = [mutant.bug, ...simulated.cells];
    let { isFound } = simulated;
    if (!options.simulationOnly) {
      const tested = runTests(mutant);
      isFound ||= tested.isFound;
      cells.push(await runModelChecker(mutant), tested.text);
    }
    if (!isFound) survivors += 1;
    print(markdownRow(cells));
    reportEnd(mutant, isFound);
  }
  print("");
  print(`${NONE}: not detected in seeds 1 to ${oracleSeeds}, unless the cell gives another count.`);
  const finders = options.simulationOnly ? "by simulation" : "by simulation or by tests";
  print(`${chosen.length - survivors} of ${chosen.length} found ${finders}.`);
  return survivors === 0 ? 0 : 1;
}

/** Reports progress on stderr, so that stdout contains only the table. */
function progressOf(total: number): { reportEnd: (mutant: Mutant, isFound: boolean) => void } {
  const startMs = performance.now();
  let ended = 0;
  return {
    reportEnd({ bug }, isFound) {
      ended += 1;
      const spentSeconds = (performance.now() - startMs) / 1000;
      const remainingSeconds = Math.round((spentSeconds / ended) * (total - ended));
      const verdict = isFound ? "found" : "NOT FOUND";
      const time = ended === total ? "done" : `about ${remainingSeconds} s remaining`;
      process.stderr.write(`${ended} of ${total}, ${time}: ${verdict}: ${bug}\n`);
    },
  };
}

interface Simulated {
  readonly isFound: boolean;
  /**
   * The cells of the mutant's row in the report table: the first seed at which any oracle detects
   * the bug, then one cell per oracle.
   */
  readonly cells: readonly string[];
}

async function runSimulation(mutant: Mutant, limits: OracleSearchLimits): Promise<Simulated> {
  if (mutant.unreachable !== undefined)
    return { isFound: false, cells: [NOT_TRIED, ...ORACLES.map(() => NOT_TRIED)] };
  const verdicts = runOracles(await loadMutant(mutant), limits);
  const seeds = [...verdicts.first.values()].map(({ seed }) => seed);
  const isFound = seeds.length > 0;
  const killedBy = isFound ? String(Math.min(...seeds)) : `none of ${verdicts.seeds}`;
  return { isFound, cells: [killedBy, ...oracleCells(verdicts, limits)] };
}

function oracleCells(
  { first, seedsToTheEnd }: OracleVerdicts,
  { oracleSeeds }: OracleSearchLimits,
): string[] {
  return ORACLES.map((oracle) => {
    const detection = first.get(oracle);
    if (detection === undefined) {
      return seedsToTheEnd < oracleSeeds ? `${NONE} in ${seedsToTheEnd}` : NONE;
    }
    const { seed, invariant } = detection;
    return oracle === "invariants" ? `${seed}: ${invariant}` : String(seed);
  });
}

async function runModelChecker(mutant: Mutant): Promise<string> {
  if (mutant.packageName !== "raft") return NOT_TRIED;
  const { found, states } = findViolation(await loadInspectableCore(mutant.patches));
  if (found === null || found.found === null)
    return `${NONE} in ${states.toLocaleString("en-US")} states`;
  const { path, violation } = found.found;
  return `${path.length}: ${invariantName(violation.invariant)}`;
}

function runTests(mutant: Mutant): { readonly isFound: boolean; readonly text: string } {
  const { testCount, failed } = runUnitTests(mutant);
  const text = failed.length === 0 ? `none of ${testCount}` : `${failed.length} of ${testCount}`;
  return { isFound: failed.length > 0, text };
}
