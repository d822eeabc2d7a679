/** The `pnpm drill:campaign` command, which tests `raftarium drill` on programs with known bugs. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, mkdirSync, mkdtempSync, openSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { print, runCommand, parseIntegerOption } from "../../test/support/command.ts";
import { PROGRAMS, PROVOKING_SCENARIOS, type CampaignProgram } from "./programs.ts";
import { tallyReports, type Report } from "./tally.ts";

const USAGE = `usage: pnpm drill:campaign [options]

Runs drills on small programs in Go, Python, Node.js and Java. The correct variants must cause no
failure in any scenario, and each planted bug must be found by the scenario that provokes it.
Needs go, Python 3.15, npm, a JDK and mvn.

  --runs N      drills of each correct variant (default 20; 0 skips them)
  --bug-runs N  drills of each bug (default 1; 0 skips them)
  --only TEXT   run only the variants whose name contains TEXT, such as "go/" or "busy-loop";
                may be repeated
  --jobs N      drills that run at the same time (default 4); each needs about a sixth of a core
  --out DIR     where to build the programs and keep the reports (default: a new temporary folder)
  --help        show this help

Exit code 0: no false failure, missed bug or inconclusive drill of a correct variant. 1: otherwise.
64: invalid options.
`;

const DRILL = join(import.meta.dirname, "../../apps/drill/src/main.ts");
/** A drill uses most of its CPU time while it starts, so the first ones start this far apart. */
const STAGGER_MS = 10_000;

interface Variant {
  /** The name for `--only`, such as "go/busy-loop" or "go/correct". */
  readonly name: string;
  readonly program: CampaignProgram;
  readonly bug: string | null;
  readonly args: readonly string[];
  readonly runCount: number;
}

function readOptions(args: readonly string[]) {
  const { values } = parseArgs({
    args: [...args],
    options: {
      runs: { type: "string", default: "20" },
      "bug-runs": { type: "string", default: "1" },
      only: { type: "string", multiple: true, default: [""] },
      jobs: { type: "string", default: "4" },
      out: { type: "string" },
      help: { type: "boolean", default: false },
    },
  });
  const runs = parseIntegerOption("--runs", values.runs, 0);
  const bugRuns = parseIntegerOption("--bug-runs", values["bug-runs"], 0);
  const variants = PROGRAMS.flatMap((program) =>
    [[null, program.correct] as const, ...Object.entries(program.bugs)].map(
      ([bug, args]): Variant => ({
        name: `${program.name}/${bug ?? "correct"}`,
        program,
        bug,
        args,
        runCount: bug === null ? runs : bugRuns,
      }),
    ),
  ).filter(({ name, runCount }) => runCount > 0 && values.only.some((text) => name.includes(text)));
  if (variants.length === 0) {
    const got = values.only.join(", ");
    throw new Error(`nothing to run: expected part of a name such as "go/busy-loop", got "${got}"`);
  }
  const jobCount = parseIntegerOption("--jobs", values.jobs, 1);
  return { help: values.help, variants, jobCount, out: values.out };
}

type Options = ReturnType<typeof readOptions>;

/** Runs one drill, and keeps its output, report and recording in files named after `path`. */
async function drill(args: readonly string[], path: string): Promise<Report | null> {
  const output = openSync(`${path}.txt`, "w");
  const files = ["--json", `${path}.json`, "--recording", `${path}.jsonl.gz`];
  await once(
    spawn(process.execPath, [DRILL, ...files, ...args], { stdio: ["ignore", output, output] }),
    "exit",
  );
  closeSync(output);
  if (!existsSync(`${path}.json`)) return null;
  return JSON.parse(readFileSync(`${path}.json`, "utf8")) as Report;
}

/** Prints the table of results. Returns true if all are as expected. */
function printTable(reports: ReadonlyMap<Variant, readonly (Report | null)[]>): boolean {
  print("| variant | runs | bug found | other failures | inconclusive | other findings | result |");
  print("| --- | --- | --- | --- | --- | --- | --- |");
  let isExpected = true;
  for (const [{ name, bug }, runs] of reports) {
    const result = tallyReports(bug, runs);
    const cells = [
      name,
      runs.length,
      bug === null ? "" : result.foundCount,
      result.failureCount,
      result.inconclusiveCount,
      [...result.otherKinds].map(([kind, count]) => `${kind} (${count})`).join(", "),
      result.isExpected ? "ok" : "UNEXPECTED",
    ];
    print(`| ${cells.join(" | ")} |`);
    isExpected &&= result.isExpected;
  }
  return isExpected;
}

async function run({ variants, jobCount, out }: Options): Promise<number> {
  const directory = resolve(out ?? mkdtempSync(join(tmpdir(), "raftarium-drill-campaign-")));
  mkdirSync(directory, { recursive: true });
  const commands = new Map<CampaignProgram, readonly string[]>();
  for (const program of new Set(variants.map((variant) => variant.program))) {
    process.stderr.write(`building ${program.name}\n`);
    commands.set(program, await program.build(join(directory, program.name)));
  }

  const reportDirectory = mkdtempSync(join(directory, "reports-"));
  process.stderr.write(`the reports are in ${reportDirectory}\n`);
  const reports = new Map(variants.map((variant) => [variant, [] as (Report | null)[]]));
  // Every variant runs once before any runs again, so that an interrupted campaign covers them all.
  const queue = variants
    .flatMap((variant) => Array.from({ length: variant.runCount }, (_, at) => ({ variant, at })))
    .toSorted((a, b) => a.at - b.at)
    .values();
  const work = async (job: number): Promise<void> => {
    await sleep(job * STAGGER_MS);
    for (const { variant, at } of queue) {
      const name = `${variant.name.replace("/", "-")}-${at + 1}`;
      const command = [...commands.get(variant.program)!, ...variant.args];
      const only = variant.bug === null ? [] : ["--only", PROVOKING_SCENARIOS[variant.bug]!];
      const report = await drill(
        [...only, ...(variant.program.options ?? []), "--", ...command],
        join(reportDirectory, name),
      );
      reports.get(variant)!.push(report);
      const result = tallyReports(variant.bug, [report]).isExpected ? "ok" : "UNEXPECTED";
      process.stderr.write(`${name}: ${result}\n`);
    }
  };
  await Promise.all(Array.from({ length: jobCount }, (_, job) => work(job)));
  return printTable(reports) ? 0 : 1;
}

await runCommand({ usage: USAGE, readOptions, run });
