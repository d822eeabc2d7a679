/** The `pnpm see:campaign` command, which tests `raftarium see` against the simulator. */
import { parseArgs } from "node:util";
import { print, runCommand, parseIntegerOption } from "../../test/support/command.ts";
import { MUTANTS } from "../mutants/mutants.ts";
import { EVENTS_MAX, SECONDS_PER_SEED, detectMutant, falseAlarms } from "./campaign.ts";
import { readBack } from "./read-back.ts";
import { OUTPUT_VARIATIONS } from "./variations.ts";

const USAGE = `usage: pnpm see:campaign [options]

Prints simulated clusters in the format of 'raftarium see', and checks that output. The correct
implementation must cause no alarm, and each planted bug of the Raft core must be found if it
shows in the printed state.

  --seeds N      seeds of the correct implementation (default 1000)
  --seed S       the first of those seeds (default 1)
  --varied N     how many of those are also printed in other correct ways (default 100)
  --bug-seeds N  seeds for each planted bug, at most (default 40; 0 skips the bugs)
  --events N     simulator events for each seed of a bug, at most (default ${EVENTS_MAX})
  --only TEXT    run only the bugs whose description contains TEXT
  --print        print the output of the first seed instead, to pipe it into 'pnpm see'
  --help         show this help

Exit code 0: no false alarm and no missed bug. 1: otherwise. 64: invalid options.
`;

function readOptions(args: readonly string[]) {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seeds: { type: "string", default: "1000" },
      seed: { type: "string", default: "1" },
      varied: { type: "string", default: "100" },
      "bug-seeds": { type: "string", default: "40" },
      events: { type: "string", default: String(EVENTS_MAX) },
      only: { type: "string", default: "" },
      print: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  const bugs = MUTANTS.filter(
    ({ bug, packageName }) => packageName === "raft" && bug.includes(values.only),
  );
  if (bugs.length === 0) {
    throw new Error(`cannot find the bug: expected part of a description, got "${values.only}"`);
  }
  return {
    help: values.help,
    isPrinting: values.print,
    seedCount: parseIntegerOption("--seeds", values.seeds, 0),
    firstSeed: parseIntegerOption("--seed", values.seed, 1),
    variedCount: parseIntegerOption("--varied", values.varied, 0),
    bugSeeds: parseIntegerOption("--bug-seeds", values["bug-seeds"], 0),
    eventsMax: parseIntegerOption("--events", values.events, 1),
    bugs,
  };
}

type Options = ReturnType<typeof readOptions>;

function countFalseAlarms({ firstSeed, seedCount, variedCount }: Options): number {
  let count = 0;
  for (let done = 1; done <= seedCount; done += 1) {
    const seed = firstSeed + done - 1;
    const alarms = falseAlarms(seed, done <= variedCount ? Object.keys(OUTPUT_VARIATIONS) : []);
    for (const alarm of alarms) print(`seed ${seed}: ${alarm}`);
    count += alarms.length;
    if (done % 100 === 0) process.stderr.write(`${done} of ${seedCount} seeds\n`);
  }
  print(`${seedCount} seeds of the correct implementation: ${count} false alarms`);
  return count;
}

async function countMissedBugs({ bugs, bugSeeds, eventsMax }: Options): Promise<number> {
  if (bugSeeds === 0) return 0;
  print("\n| bug | result | seed | finding or invariant |\n| --- | --- | --- | --- |");
  const counts = new Map<string, number>();
  for (const mutant of bugs) {
    const { result, seed, name } = await detectMutant(mutant, bugSeeds, eventsMax);
    counts.set(result, (counts.get(result) ?? 0) + 1);
    print(`| ${mutant.bug} | ${result} | ${seed ?? ""} | ${name} |`);
  }
  print(`\n${[...counts].map(([result, count]) => `${result}: ${count}`).join(", ")}`);
  return counts.get("missed") ?? 0;
}

async function run(options: Options): Promise<number> {
  if (options.isPrinting) {
    readBack({ seed: options.firstSeed, seconds: SECONDS_PER_SEED, onLine: print });
    return 0;
  }
  const failures = countFalseAlarms(options) + (await countMissedBugs(options));
  return failures === 0 ? 0 : 1;
}

await runCommand({ usage: USAGE, readOptions, run });
