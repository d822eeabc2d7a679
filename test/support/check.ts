/**
 * `pnpm check`: runs all static checks. Each step prints one line, and a failing step also prints
 * its output and a hint. The exit code is 0 only if all steps pass.
 */
import { pathToFileURL } from "node:url";
import { runToEnd } from "./subprocess.ts";
import { print } from "./command.ts";

interface CheckStep {
  readonly name: string;
  readonly command: readonly [string, ...string[]];
  readonly hint: string;
}

/** The type checker and the linter are Go programs. They run faster with fewer garbage collections. */
const GO_ENV = { GOGC: "400", GOMEMLIMIT: "2GiB" };

const steps: readonly CheckStep[] = [
  // Projects are built in parallel. More checkers in each would only repeat one another's work.
  { name: "types", command: ["tsc", "-b", "--checkers", "1"], hint: "fix the type errors" },
  { name: "lint", command: ["oxlint", "--type-aware"], hint: "see the help of each lint rule" },
  { name: "format", command: ["oxfmt", "--check", "."], hint: "run pnpm format" },
  { name: "buf lint", command: ["buf", "lint"], hint: "fix the problems listed above" },
  {
    name: "buf format",
    command: ["buf", "format", "--diff", "--exit-code"],
    hint: "run pnpm format",
  },
  {
    name: "conventions, generated files and the released API",
    command: ["vitest", "run", "--project", "repo"],
    hint: "see ARCHITECTURE.md and CONTRIBUTING.md",
  },
];

export interface StepResult {
  readonly name: string;
  /** The step's output and a hint, or null if the step passed. */
  readonly failure: string | null;
}

/** Runs all steps, even if an earlier one failed. */
export async function runChecks(
  report: (line: string) => void,
  { isBackground = false } = {},
): Promise<StepResult[]> {
  const results: StepResult[] = [];
  for (const { name, command, hint } of steps) {
    const started = performance.now();
    const { passed, output } = await runToEnd(command, { isBackground, env: GO_ENV });
    const seconds = (performance.now() - started) / 1000;
    const failure = passed ? null : `${output}\n     -> ${hint}`;
    report(`${passed ? "ok  " : "FAIL"} ${name} (${seconds.toFixed(1)} s)`);
    if (failure !== null) report(failure);
    results.push({ name, failure });
  }
  return results;
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? "").href) {
  const results = await runChecks(print);
  process.exitCode = results.every(({ failure }) => failure === null) ? 0 : 1;
}
