/**
 * `pnpm test`: runs every check and every test tier, prints the failures last, and ends with
 * `N passed, N failed` on a line of its own.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { setPriority } from "node:os";
import { resolve } from "node:path";
import { installBrowser, findBrowser } from "../e2e/browser/find-browser.ts";
import { runChecks } from "./check.ts";
import { print } from "./command.ts";
import { VERSION_TESTS, installNodeVersions } from "./node-versions.ts";
import { ProgressDisplay, formatDuration } from "./progress-display.ts";
import type { Progress } from "./progress-reporter.ts";
import { REPORTS, SUMMARY, readReport } from "./reports.ts";

/** The CPU-bound groups and their vitest projects, in the order in which they run. */
const CPU_BOUND = { unit: "unit:*", sim: "sim:*", integration: "e2e:packages" };

/**
 * The nice value of the CPU-bound test groups. When they compete with the e2e tests for a core,
 * they get a third of it.
 */
const LOW_PRIORITY = 5;

/**
 * Vitest's default reporter begins each section of failure details with a horizontal line of these
 * characters.
 */
const FAILURE_RULE = "⎯⎯⎯";

let passed = 0;
let skipped = 0;
/** The name of each failed check or test, followed by its reason if that is known. */
const failed: string[] = [];
/** The diffs and stack traces of the failures. */
const failureDetails: string[] = [];

rmSync(REPORTS, { recursive: true, force: true });
mkdirSync(REPORTS, { recursive: true });

const nodeVersions = installNodeVersions();
const browser = findBrowser() ?? (await installBrowser());
if (browser === null) {
  print(
    "The browser tests need Chromium: install it (Debian: apt-get install chromium-headless-shell) or set CHROMIUM.",
  );
}

for (const result of runChecks(print)) {
  if (result.passed) passed += 1;
  else failed.push(result.name);
}

const webUi = buildWebUi();
const env = {
  // Share a compile cache, because most test files start their own process and load the same
  // modules.
  NODE_COMPILE_CACHE: resolve("node_modules/.cache/raftarium"),
  ...process.env,
  ...(browser === null ? {} : { CHROMIUM: browser }),
  ...(webUi === null ? {} : { BUILT_PAGE: webUi }),
};
const display = new ProgressDisplay();

// The e2e tests mostly wait, so they run alongside the CPU-bound test groups. Those groups use half
// of the cores until the e2e tests finish.
let workers = "50%";
const e2e = runGroup("e2e", ["--project=e2e:system"], env).then(() => (workers = "100%"));
for (const [name, projects] of Object.entries(CPU_BOUND)) {
  await runGroup(name, [`--project=${projects}`, `--maxWorkers=${workers}`], env);
}
const versions = await nodeVersions;
for (const { version, path } of versions) {
  // Skip the current Node.js version, because the test groups above have already run on it.
  if (version === process.version) continue;
  const versionEnv = { ...env, PATH: `${path}:${process.env["PATH"]}` };
  await runGroup(`node-${version}`, [...VERSION_TESTS, `--maxWorkers=${workers}`], versionEnv);
}
await e2e;
if (versions.length < 3) {
  print(`Only ${versions.length} of Node.js 22, 24 and 26 could be installed and tested here.`);
}

const counts = `${passed} passed, ${failed.length} failed${skipped > 0 ? `, ${skipped} skipped` : ""}`;
const summary = [...failed.map((failure) => `failed: ${failure}`), counts].join("\n");
writeFileSync(SUMMARY, `${summary}\n`);
print([...failureDetails, summary].join("\n"));
process.exitCode = failed.length === 0 && passed > 0 ? 0 : 1;

/** Runs vitest once, with its output in a log file, and adds its results to the totals. */
async function runGroup(
  name: string,
  options: readonly string[],
  groupEnv: NodeJS.ProcessEnv,
): Promise<void> {
  const startedMs = performance.now();
  const reportFile = `${REPORTS}/${name}.json`;
  const logFile = `${REPORTS}/${name}.log`;
  const reporters = ["default", "json", resolve(import.meta.dirname, "progress-reporter.ts")];
  const args = [...options, ...reporters.map((reporter) => `--reporter=${reporter}`)];
  const log = openSync(logFile, "w");
  const vitest = spawn(
    "node",
    ["node_modules/vitest/vitest.mjs", "run", ...args, `--outputFile=${reportFile}`],
    { stdio: ["ignore", log, log, "ipc"], env: groupEnv },
  );
  closeSync(log);
  vitest.on("message", (progress) => display.update(name, progress as Progress));
  if (name !== "e2e" && vitest.pid !== undefined) setPriority(vitest.pid, LOW_PRIORITY);
  const [status] = (await once(vitest, "close")) as [number | null];

  const report = readReport(reportFile, name.startsWith("node-") ? ` (${name})` : "");
  passed += report.passed;
  failed.push(...report.failed);
  skipped += report.skipped;
  if (status !== 0) {
    // An unhandled error or a crash makes vitest fail without any failed test, so report the whole
    // test group as failed.
    if (report.failed.length === 0) failed.push(`the test group '${name}' (see ${logFile})`);
    const output = readFileSync(logFile, "utf8");
    failureDetails.push(
      `\n${logFile}:\n${output.slice(Math.max(0, output.indexOf(FAILURE_RULE)))}`,
    );
  }
  const duration = formatDuration(performance.now() - startedMs);
  const tests = report.passed + report.failed.length;
  display.finish(name, `${status === 0 ? "ok  " : "FAIL"} ${name}: ${tests} tests (${duration})`);
}

/**
 * Builds the web UI once for all tests, in the directory that the checkout's playground also uses.
 * Returns null if the build fails; the tests that need the web UI then retry the build and report
 * the cause.
 */
function buildWebUi(): string | null {
  const { status } = spawnSync("apps/web/node_modules/.bin/vite", ["build", "apps/web"]);
  return status === 0 ? resolve("apps/web/dist/page") : null;
}
