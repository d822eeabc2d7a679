/**
 * The entry point of `pnpm stryker`, which runs mutation testing on the core. See `options.ts` for
 * its options.
 */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { installTool } from "@raftarium/system/install-tool";
import { print, runCommand } from "../../test/support/command.ts";
import { readOptions, USAGE, type Options } from "./options.ts";
import { summarize } from "./summary.ts";

/**
 * No test can kill the mutants of unreachable assertions, unread initial values and fast paths, or
 * those that are equivalent or equally correct.
 */
const SCORE_MIN = 90;
const ROOT = join(import.meta.dirname, "../..");
const PROJECT = join(import.meta.dirname, "runner");
const CACHE_DIRECTORY = join(ROOT, ".stryker");
const INCREMENTAL_FILE = join(CACHE_DIRECTORY, "known.json");
/** These files contain only type declarations. */
const NOT_MUTATED = ["types.ts", "messages.ts"];

/** The part of Stryker's API that is used here. Its own types are not installed by default. */
interface StrykerModule {
  readonly Stryker: new (options: object) => { runMutationTest(): Promise<unknown> };
}

await runCommand({ usage: USAGE, readOptions, run: main });

async function main(options: Options): Promise<number> {
  if (!options.summary) await mutate(options);
  if (!existsSync(INCREMENTAL_FILE))
    throw new Error("cannot summarize: expected an earlier run, found none");
  const { table, survivors, score } = summarize(readFileSync(INCREMENTAL_FILE, "utf8"));
  print(`\n${table}\n\nSurvivors: ${survivors.length}`);
  for (const survivor of survivors) print(`- ${survivor}`);
  return score >= SCORE_MIN ? 0 : 1;
}

async function mutate({ files, force }: Options): Promise<void> {
  installTool("Stryker", PROJECT);
  const require = createRequire(join(PROJECT, "package.json"));
  const { Stryker } = require("@stryker-mutator/core") as StrykerModule;
  // Stryker copies the working directory and looks for tests in it.
  process.chdir(join(ROOT, "packages/raft"));
  const all = ["src/**/*.ts", ...["*.test.ts", ...NOT_MUTATED].map((name) => `!src/${name}`)];
  await new Stryker({
    mutate: files.length > 0 ? files.map((file) => `src/${file}`) : all,
    ignorePatterns: ["dist", "tsconfig*.json", "*.md"],
    testRunner: "vitest",
    plugins: ["@stryker-mutator/vitest-runner", join(import.meta.dirname, "ignore-messages.ts")],
    ignorers: ["messages"],
    vitest: { configFile: join(import.meta.dirname, "vitest.config.ts"), related: false },
    coverageAnalysis: "perTest",
    disableTypeChecks: false,
    concurrency: 1,
    incremental: true,
    incrementalFile: INCREMENTAL_FILE,
    force,
    tempDirName: join(CACHE_DIRECTORY, "copy"),
    reporters: ["progress-append-only"],
    timeoutMS: 5000,
    timeoutFactor: 2,
    allowEmpty: true,
  }).runMutationTest();
}
