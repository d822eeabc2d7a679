/**
 * The entry point of `pnpm stryker`, which runs mutation testing on pure packages. See `options.ts`
 * for its options.
 */
import { cpSync, existsSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, join, posix } from "node:path";
import { installTool } from "@raftarium/system/install-tool";
import { print, runCommand } from "../../test/support/command.ts";
import { readOptions, ROOT, USAGE, type Options } from "./options.ts";
import { summarize, type Report } from "./summary.ts";
import { findPackage, type Target } from "./targets.ts";

const PROJECT = join(import.meta.dirname, "runner");
const CACHE_DIRECTORY = join(ROOT, ".stryker");
const COPY = join(CACHE_DIRECTORY, "copy");

/** The part of Stryker's API that is used here. Its own types are not installed by default. */
interface StrykerModule {
  readonly Stryker: new (options: object) => { runMutationTest(): Promise<unknown> };
}

await runCommand({ usage: USAGE, readOptions, run: main });

async function main({ targets, summary, force }: Options): Promise<number> {
  if (targets.length === 0) {
    print("No selected source line has changed, so there is nothing to mutate.");
    return 0;
  }
  const packages = Map.groupBy(targets, ({ file }) => findPackage(file));
  if (!summary) {
    installTool("Stryker", PROJECT);
    copyPackages();
    for (const [folder, own] of packages) await mutate(folder, own, force);
  }
  const reports = new Map<string, Report>();
  for (const folder of packages.keys()) {
    const file = reportFile(folder);
    if (!existsSync(file)) {
      process.stderr.write(
        `cannot summarize ${folder}: expected an earlier run, found none. Run without --summary.\n`,
      );
      return 1;
    }
    reports.set(folder, JSON.parse(readFileSync(file, "utf8")) as Report);
  }
  const { table, survivors } = summarize(reports, targets);
  print(`\n${table}\n\nSurvivors: ${survivors.length}`);
  for (const survivor of survivors) print(`- ${survivor}`);
  return 0;
}

function reportFile(folder: string): string {
  return join(CACHE_DIRECTORY, `${basename(folder)}.json`);
}

/**
 * Stryker's own sandbox holds one package. A test that reached that package through another one would
 * load the original beside the mutated copy.
 */
function copyPackages(): void {
  rmSync(COPY, { recursive: true, force: true });
  cpSync(join(ROOT, "packages"), join(COPY, "packages"), {
    recursive: true,
    verbatimSymlinks: true,
    filter: (path) => basename(path) !== "dist" && !basename(path).startsWith("tsconfig"),
  });
  symlinkSync(join(ROOT, "node_modules"), join(COPY, "node_modules"), "junction");
}

async function mutate(folder: string, targets: readonly Target[], force: boolean): Promise<void> {
  const require = createRequire(join(PROJECT, "package.json"));
  const { Stryker } = require("@stryker-mutator/core") as StrykerModule;
  print(`\nMutating ${folder}`);
  // Stryker looks for source files and tests in the working directory.
  process.chdir(join(COPY, folder));
  process.env["NODE_COMPILE_CACHE"] ??= join(CACHE_DIRECTORY, "compiled");
  await new Stryker({
    mutate: targets.map(
      ({ file, lines }) => posix.relative(folder, file) + (lines ? `:${lines.join("-")}` : ""),
    ),
    inPlace: true,
    // At a lower level, Stryker announces that it overwrites the user's files, although they are a copy.
    logLevel: "warn",
    warnings: { slow: false },
    testRunner: "vitest",
    plugins: ["@stryker-mutator/vitest-runner", join(import.meta.dirname, "ignore-messages.ts")],
    ignorers: ["messages"],
    vitest: { configFile: join(import.meta.dirname, "vitest.config.ts"), related: false },
    coverageAnalysis: "perTest",
    disableTypeChecks: false,
    concurrency: 1,
    incremental: true,
    incrementalFile: reportFile(folder),
    force,
    reporters: ["progress-append-only"],
    timeoutMS: 5000,
    timeoutFactor: 2,
    allowEmpty: true,
  }).runMutationTest();
}
