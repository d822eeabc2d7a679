/**
 * `pnpm check`: runs all static checks. Each step prints one line, and a failing step also prints
 * its output and a hint. The exit code is 0 only if all steps pass.
 */
import { spawnSync } from "node:child_process";
import { pathToFileURL } from "node:url";

interface CheckStep {
  readonly name: string;
  readonly command: readonly [string, ...string[]];
  readonly hint: string;
}

const GENERATED = ":(glob)packages/*/src/gen/**";

const steps: readonly CheckStep[] = [
  { name: "types", command: ["tsc", "-b"], hint: "fix the type errors" },
  { name: "lint", command: ["oxlint", "--type-aware"], hint: "see the help of each lint rule" },
  { name: "format", command: ["oxfmt", "--check", "."], hint: "run pnpm format" },
  { name: "buf lint", command: ["buf", "lint"], hint: "fix the problems listed above" },
  {
    name: "buf format",
    command: ["buf", "format", "--diff", "--exit-code"],
    hint: "run pnpm format",
  },
  {
    name: "repository conventions",
    command: ["vitest", "run", "--project", "repo"],
    hint: "see ARCHITECTURE.md and CONTRIBUTING.md",
  },
  ...breakingChangeSteps(),
  { name: "generate", command: ["buf", "generate"], hint: "fix the protos" },
  {
    name: "bundle the history viewer",
    command: [process.execPath, "packages/linearizability/bin/bundle-page.ts"],
    hint: "fix packages/linearizability/page",
  },
  {
    name: "generated code is up to date",
    command: ["git", "diff", "--exit-code", "--stat", "--", GENERATED],
    hint: "run pnpm generate and commit the result",
  },
];

/**
 * Returns a step that checks the protos against origin/main, or none if this clone lacks that
 * branch.
 */
function breakingChangeSteps(): CheckStep[] {
  const known = spawnSync("git", ["rev-parse", "--verify", "--quiet", "origin/main:buf.yaml"]);
  if (known.status !== 0) return [];
  return [
    {
      name: "buf breaking",
      command: ["buf", "breaking", "--against", ".git#ref=origin/main"],
      hint: "keep the field numbers and names that were published",
    },
  ];
}

export interface StepResult {
  readonly name: string;
  readonly passed: boolean;
  readonly seconds: number;
}

/** Runs all steps, even if an earlier one failed. */
export function runChecks(report: (line: string) => void): StepResult[] {
  return steps.map(({ name, command, hint }) => {
    const started = performance.now();
    const [program, ...args] = command;
    const { status, stdout, stderr, error } = spawnSync(program, args, { encoding: "utf8" });
    const seconds = (performance.now() - started) / 1000;
    const passed = status === 0;
    report(`${passed ? "ok  " : "FAIL"} ${name} (${seconds.toFixed(1)} s)`);
    if (!passed) report(`${stdout}${stderr}${error?.message ?? ""}\n     -> ${hint}`);
    return { name, passed, seconds };
  });
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? "").href) {
  const results = runChecks((line) => process.stdout.write(`${line}\n`));
  process.exitCode = results.every((result) => result.passed) ? 0 : 1;
}
