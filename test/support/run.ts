/**
 * `pnpm test` and `pnpm test:slow`. Each runs two sequences of test groups side by side: the tests
 * that wait for real processes, and at a lower priority the CPU-bound ones, which use the idle time.
 * The failover tests, whose nodes have production timeouts, then run alone.
 */
import { rmSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { bundleNode } from "../../apps/playground/src/local/bundle.ts";
import { ensureWebUiBuilt } from "../../apps/playground/src/web-ui/build.ts";
import { installBrowser, findBrowser } from "../e2e/browser/find-browser.ts";
import { buildSiteIn } from "../e2e/browser/static-site.ts";
import { bundleCommandIn } from "../e2e/processes/bundled-command.ts";
import { runCommand } from "./command.ts";
import { VERSION_TESTS, installNodeVersions, type NodeVersion } from "./node-versions.ts";
import { REPORTS_DIRECTORY } from "./reports.ts";
import { runToEnd } from "./subprocess.ts";
import { TestRun, type TestGroup } from "./test-run.ts";

const USAGE = `usage: pnpm test
       pnpm test:slow

pnpm test runs the static checks and the tests of every package, and pnpm test:slow runs the rest.
To run one folder or file, use pnpm exec vitest run PATH.
`;

const LEFT_OUT = `Left out: planted bugs, model checking, most process and browser tests, parity with etcd, network
faults, packaging, the docs' commands and other Node.js versions. To run them: npx --yes pnpm@12 test:slow`;

const CORES = availableParallelism();
/** The limit for end-to-end test files, each of which may run a cluster and a browser. */
const WORKERS_MAX = 12;

const projects = (...names: string[]): string[] => names.map((name) => `--project=${name}`);

const realTime = (name: string, selection: readonly string[]): TestGroup => ({
  name,
  selection,
  // These tests spend much of their time waiting.
  workers: Math.min(Math.ceil(1.5 * CORES), WORKERS_MAX),
  isBackground: false,
});

const alone = (name: string, selection: readonly string[]): TestGroup => ({
  ...realTime(name, selection),
  workers: 1,
});

const cpuBound = (name: string, selection: readonly string[]): TestGroup => ({
  name,
  selection,
  workers: CORES,
  isBackground: true,
});

async function runDefaultTests(): Promise<number> {
  const run = new TestRun(join(REPORTS_DIRECTORY, "test"));
  const runRealTime = async (): Promise<void> => {
    await Promise.all([prepareBrowserTests(), prepareNodes()]);
    await run.runGroup(realTime("e2e", projects("e2e:system")));
    await run.runGroup(realTime("integration", projects("e2e:packages")));
  };
  const runCpuBound = async (): Promise<void> => {
    await run.runChecks();
    await run.runGroup(cpuBound("unit", projects("unit:*")));
    await run.runGroup(cpuBound("sim", projects("sim:packages", "sim:system")));
  };
  await Promise.all([runRealTime(), runCpuBound()]);
  await run.runGroup(alone("failover", projects("e2e:failover")));
  return run.finish(LEFT_OUT);
}

async function runSlowTests(): Promise<number> {
  const run = new TestRun(join(REPORTS_DIRECTORY, "slow"));
  const nodeVersions = installNodeVersions();
  const runRealTime = async (): Promise<void> => {
    await Promise.all([
      prepareBrowserTests(),
      prepareNodes(),
      prepareStaticSite(),
      prepareCommand(),
    ]);
    await run.runGroup(realTime("e2e", projects("e2e:slow")));
    await Promise.all((await nodeVersions).map((node) => runOnNodeVersion(run, node)));
  };
  const sim = { ...cpuBound("sim", projects("sim:slow")), workers: Math.ceil(CORES / 2) };
  await Promise.all([runRealTime(), run.runGroup(sim)]);
  await run.runGroup(alone("failover", projects("e2e:slow-failover")));
  return run.finish("Left out: the static checks and the tests that `pnpm test` runs.");
}

async function runOnNodeVersion(run: TestRun, node: NodeVersion): Promise<void> {
  if ("problem" in node) {
    if (process.env["CI"] !== "true") run.addSkip(node.problem);
    else run.addFailure({ name: `Node.js ${node.line}`, message: node.problem });
  } else {
    const env = { PATH: `${node.path}:${process.env["PATH"]}` };
    await run.runGroup({ ...realTime(`node-${node.version}`, VERSION_TESTS), workers: 1, env });
  }
}

/**
 * Installs a browser if necessary and builds the web UI, once for all test files. After a failure
 * here, each test that needs them tries again and reports the cause.
 */
async function prepareBrowserTests(): Promise<void> {
  const [browser, webUi] = await Promise.allSettled([
    findBrowser() ?? installBrowser(),
    ensureWebUiBuilt(resolve(), null, (problem) => {
      // Do not test an older build.
      throw new Error(problem);
    }),
  ]);
  if (browser.status === "fulfilled" && browser.value !== null) {
    process.env["CHROMIUM"] = browser.value;
  }
  if (webUi.status === "fulfilled") process.env["BUILT_PAGE"] = webUi.value;
}

/** Builds the static site once. After a failure here, its tests try again and report the cause. */
async function prepareStaticSite(): Promise<void> {
  const directory = resolve("node_modules/.cache/static-site");
  rmSync(directory, { recursive: true, force: true });
  const [built] = await Promise.allSettled([buildSiteIn(directory, { manual: true })]);
  if (built.status === "fulfilled") process.env["BUILT_SITE"] = directory;
}

/** Bundles `raftarium` once. After a failure here, its tests try again and report the cause. */
async function prepareCommand(): Promise<void> {
  const directory = resolve("node_modules/.cache/command");
  rmSync(directory, { recursive: true, force: true });
  const [built] = await Promise.allSettled([bundleCommandIn(directory)]);
  if (built.status === "fulfilled") process.env["BUILT_COMMAND"] = built.value;
}

/**
 * Bundles the node once, and fills the compile cache. Node.js writes that cache on a normal exit, but
 * tests kill most nodes, and start many programs before the first one exits.
 */
async function prepareNodes(): Promise<void> {
  const [bundle] = await Promise.allSettled([bundleNode(resolve(), null)]);
  if (bundle.status === "rejected") return;
  for (const program of [bundle.value, "apps/playground/src/main.ts"]) {
    await runToEnd([process.execPath, program, "--help"]);
  }
}

// Share a compile cache, because most test files start their own process and load the same modules.
process.env["NODE_COMPILE_CACHE"] ??= resolve("node_modules/.cache/raftarium");
// The output of the tools goes to log files, where color codes would be noise.
process.env["NO_COLOR"] = "1";

await runCommand({
  usage: USAGE,
  readOptions: (args) =>
    parseArgs({
      args: [...args],
      options: {
        slow: { type: "boolean", default: false },
        help: { type: "boolean", short: "h", default: false },
      },
    }).values,
  run: ({ slow }) => (slow ? runSlowTests() : runDefaultTests()),
});
