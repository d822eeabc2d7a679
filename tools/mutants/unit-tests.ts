/** Runs a package's unit tests on a patched copy of the package. */
import { spawnSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import type { VitestReport } from "../../test/support/reports.ts";
import type { Mutant } from "./mutant.ts";
import { overlayOf, ROOT } from "./patches.ts";

const TIME_LIMIT_MS = 300_000;

export interface UnitTestResult {
  readonly testCount: number;
  /** The titles of the failing tests. */
  readonly failed: readonly string[];
}

/**
 * Runs the unit tests of the mutant's package with its patches applied.
 *
 * @throws Error if a patch no longer matches the source, or if no test ran.
 */
export function runUnitTests(mutant: Mutant): UnitTestResult {
  const { packageName } = mutant;
  const directory = mkdtempSync(join(tmpdir(), "raftarium-mutant-"));
  try {
    const home = join(directory, "packages", packageName);
    mkdirSync(home, { recursive: true });
    const original = join(ROOT, "packages", packageName);
    for (const part of ["src", "test", "package.json"]) {
      const path = join(original, part);
      if (existsSync(path)) cpSync(path, join(home, part), { recursive: true });
    }
    const dependencies = join(original, "node_modules");
    if (existsSync(dependencies)) symlinkSync(dependencies, join(home, "node_modules"));
    symlinkSync(join(ROOT, "node_modules"), join(directory, "node_modules"));
    for (const [path, source] of overlayOf(mutant))
      writeFileSync(join(directory, relative(ROOT, path)), source);
    writeFileSync(join(directory, "vitest.config.mjs"), "export default { test: {} };\n");
    const file = join(directory, "report.json");
    const program = join(ROOT, "node_modules/vitest/vitest.mjs");
    const args = ["run", "--root", directory, "--reporter=json", `--outputFile=${file}`];
    const { stderr } = spawnSync(process.execPath, [program, ...args], {
      encoding: "utf8",
      timeout: TIME_LIMIT_MS,
    });
    if (!existsSync(file)) throw new Error(`the tests of ${packageName} did not run: ${stderr}`);
    return resultOf(JSON.parse(readFileSync(file, "utf8")) as VitestReport);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

function resultOf({ numTotalTests, testResults }: VitestReport): UnitTestResult {
  const failed = testResults.flatMap(({ name, status, assertionResults }) =>
    status === "failed" && assertionResults.length === 0
      ? [name]
      : assertionResults.filter((test) => test.status === "failed").map(({ title }) => title),
  );
  return { testCount: numTotalTests, failed };
}
