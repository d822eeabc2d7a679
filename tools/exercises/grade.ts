/** Grades one function of the core with the core's own test cases. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { build, type OnLoadArgs, type OnLoadResult } from "esbuild";
import type { FunctionName } from "../../packages/raft/test/figure-2/index.ts";
import { REPORT_FD, type Failure } from "./run-cases.ts";
import { findFunction, NAMES, PATHS } from "./source.ts";

/**
 * Returns the first case that fails, or null. Our solutions stand in for the other six functions, so
 * that a mistake fails only the function that has it.
 *
 * @throws Error if the core cannot be compiled or loaded.
 */
export async function grade(root: string, name: FunctionName): Promise<Failure | null> {
  const others = NAMES.filter((other) => other !== name);
  // Replacements shift the lines, so a syntax error is reported from the files as they are.
  const program = await bundle(root, name, others).catch(() => bundle(root, name, []));
  const { error, output, stderr } = spawnSync(
    process.execPath,
    ["--max-old-space-size=256", "--input-type=module"],
    { input: program, stdio: ["pipe", "ignore", "pipe", "pipe"], encoding: "utf8" },
  );
  if (error !== undefined) throw error;
  const verdict = output[REPORT_FD]!.split("\n").at(-1)!;
  if (verdict === "") throw new Error(`cannot load the core:\n${stderr}`);
  return JSON.parse(verdict) as Failure | null;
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
