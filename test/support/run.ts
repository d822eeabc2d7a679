/**
 * `pnpm test`: every check and every test, then what failed, then `N passed, N failed` alone on a line,
 * counted from the checks' results and vitest's own report.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { setPriority } from "node:os";
import { resolve } from "node:path";
import { runChecks } from "./check.ts";
import { bringBrowser, findBrowser } from "../e2e/browser/find-browser.ts";
import { VERSION_TESTS, bringNodes } from "./node-versions.ts";
import { REPORTS, SUMMARY, readReport } from "./reports.ts";

/** Pure packages (ARCHITECTURE.md): nothing there has state of its own, so test files may share what they load. */
const PURE = [
  "any-raft",
  "bytes",
  "checker",
  "faults",
  "kv",
  "lessons",
  "linearizability",
  "node",
  "observer",
  "raft",
  "scene",
  "simulator",
  "storage",
  "words",
].map((name) => `packages/${name}/`);

/** What each run of vitest that computes is to do. Its report has the name. */
const COMPUTING: Readonly<Record<string, readonly string[]>> = {
  // The house rules are among the checks.
  whole: ["--project=whole", "--exclude=test/repo/conventions.test.ts"],
  pure: ["--project=unit", "--no-isolate", ...PURE],
  others: ["--project=unit", ...PURE.map((folder) => `--exclude=${folder}**`)],
};

/** As nice(1) has it: a third of what others get, where both want the same core. */
const LOWER = 5;

const report = (line: string): void => void process.stdout.write(`${line}\n`);

let passed = 0;
let skipped = 0;
/** One for each failure: its name, and below it the reason where that is known. */
const failed: string[] = [];

rmSync(REPORTS, { recursive: true, force: true });
mkdirSync(REPORTS, { recursive: true });

const nodes = bringNodes();
const browser = findBrowser() ?? (await bringBrowser());
if (browser === null) {
  report(
    "The browser tests need Chromium: install it (Debian: apt-get install chromium-headless-shell) or set CHROMIUM.",
  );
}

for (const result of runChecks(report)) {
  if (result.passed) passed += 1;
  else failed.push(result.name);
}

const page = buildPage();
const env = {
  // Each test file has a process of its own, and most of them load the same.
  NODE_COMPILE_CACHE: resolve("node_modules/.cache/raftarium"),
  ...process.env,
  ...(browser === null ? {} : { CHROMIUM: browser }),
  ...(page === null ? {} : { BUILT_PAGE: page }),
};
// Real processes mostly wait for one another. Beside them half of the cores compute; all, once they are done.
let share = "50%";
const processes = runTests("processes", ["--project=processes"], env).then(() => (share = "100%"));
for (const [name, options] of Object.entries(COMPUTING)) {
  await runTests(name, [...options, `--maxWorkers=${share}`], env);
}
const versions = await nodes;
for (const { version, path } of versions) {
  // All of the above ran with this one.
  if (version === process.version) continue;
  const withNode = { ...env, PATH: `${path}:${process.env["PATH"]}` };
  await runTests(`node-${version}`, [...VERSION_TESTS, `--maxWorkers=${share}`], withNode);
}
await processes;
if (versions.length < 3) {
  report(`Of Node.js 22, 24 and 26 only ${versions.length} could be had here, to run tests with.`);
}

const counts = `${passed} passed, ${failed.length} failed${skipped > 0 ? `, ${skipped} skipped` : ""}`;
const summary = [...failed.map((what) => `failed: ${what}`), counts].join("\n");
writeFileSync(SUMMARY, `${summary}\n`);
report(summary);
process.exitCode = failed.length === 0 && passed > 0 ? 0 : 1;

async function runTests(
  name: string,
  options: readonly string[],
  withEnv: NodeJS.ProcessEnv,
): Promise<void> {
  const file = `${REPORTS}/${name}.json`;
  const where = name.startsWith("node-") ? ` (${name})` : "";
  const reporters = ["--reporter=default", "--reporter=json", `--outputFile=${file}`];
  report(`${name}:`);
  const vitest = spawn(
    "node",
    ["node_modules/vitest/vitest.mjs", "run", ...options, ...reporters],
    { stdio: ["ignore", "inherit", "inherit"], env: withEnv },
  );
  // What waits for others gets its turn at once; what computes takes the rest.
  if (name !== "processes" && vitest.pid !== undefined) {
    setPriority(vitest.pid, LOWER);
  }
  const [status] = (await once(vitest, "exit")) as [number | null];
  const content = readReport(file, where);
  passed += content.passed;
  failed.push(...content.failed);
  skipped += content.skipped;
  // A run that ended badly with nothing counted as failed is a failure all the same.
  if (status !== 0 && content.failed.length === 0) failed.push(`the run '${name}' as a whole`);
}

/**
 * Builds the page once for all: where playgrounds of the checkout look for it, too. null: it can't be
 * built; the tests that need it will try again, and say why.
 */
function buildPage(): string | null {
  const { status } = spawnSync("apps/web/node_modules/.bin/vite", ["build", "apps/web"]);
  return status === 0 ? resolve("apps/web/dist/page") : null;
}
