/** Grades one function of the core with the core's own test cases. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { build, type OnLoadArgs, type OnLoadResult } from "esbuild";
import type { FunctionName } from "../../packages/raft/test/figure-2/index.ts";
import { REPORT_FD, type Failure, type Report } from "./run-cases.ts";
import { findFunction, NAMES, PATHS } from "./source.ts";

/** An endless loop outside the cases must not block the grading of a class. */
const PROCESS_MS_MAX = 60_000;

/**
 * Returns the first case that fails, or null. Our solutions stand in for the other functions, so
 * that a mistake fails only the function that has it.
 *
 * @throws Error if the core cannot be compiled or loaded, or if the function has no cases.
 */
export async function grade(root: string, name: FunctionName): Promise<Failure | null> {
  const others = NAMES.filter((other) => other !== name);
  // Replacements shift the lines, so a syntax error is reported from the files as they are.
  const program = await bundle(root, name, others).catch(() => bundle(root, name, []));
  const { error, output, stderr } = spawnSync(
    process.execPath,
    ["--max-old-space-size=256", "--input-type=module"],
    {
      input: program,
      stdio: ["pipe", "ignore", "pipe", "pipe"],
      encoding: "utf8",
      timeout: PROCESS_MS_MAX,
    },
  );
  if (error !== undefined) throw new Error(`the cases of ${name} did not finish: ${error.message}`);
  const verdict = output[REPORT_FD]!.split("\n").at(-1)!;
  if (verdict === "") throw new Error(`cannot load the core:\n${stderr}`);
  const report = JSON.parse(verdict) as Report;
  if (report !== "no cases") return report;
  throw new Error(
    `expected cases for ${name} in packages/raft/test/figure-2, but found none: restore that folder`,
  );
}

/** Returns a program that runs the cases of `name`, with our solutions of the `solved` functions. */
async function bundle(
  root: string,
  name: FunctionName,
  solved: readonly FunctionName[],
): Promise<string> {
  const load = ({ path }: OnLoadArgs): OnLoadResult => {
    let contents = readFileSync(path, "utf8");
    for (const other of solved.filter((each) => join(root, PATHS[each]) === path)) {
      contents = findFunction(other, contents)?.replacedBy("solution") ?? contents;
    }
    return { contents, loader: "ts" };
  };
  const entry = `
    import { CASES } from "./packages/raft/test/figure-2/index.ts";
    import { runCases } from ${JSON.stringify(join(import.meta.dirname, "run-cases.ts"))};
    runCases(CASES.${name});`;
  const { outputFiles } = await build({
    stdin: { contents: entry, resolveDir: root },
    absWorkingDir: root,
    bundle: true,
    format: "esm",
    platform: "node",
    write: false,
    logLevel: "silent",
    plugins: [{ name: "solutions", setup: (bundler) => bundler.onLoad({ filter: /\.ts$/ }, load) }],
  });
  return outputFiles[0]!.text;
}
