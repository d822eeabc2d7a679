/**
 * The `globalSetup` of the end-to-end tests. It builds what several files need, and passes the paths
 * to them in environment variables.
 */
import { execFile } from "node:child_process";
import { cpSync, globSync, mkdtempSync, rmSync, utimesSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import type { TestProject } from "vitest/node";
import { bundleNode } from "../../apps/playground/src/local/bundle.ts";
import { BUILT_PAGE_DIRECTORY, ensureWebUiBuilt } from "../../apps/playground/src/web-ui/build.ts";
import { findBrowser, installBrowser } from "../e2e/browser/find-browser.ts";
import { buildSiteIn } from "../e2e/browser/static-site.ts";
import { bundleCommandIn } from "../e2e/processes/bundled-command.ts";
import { print } from "./command.ts";
import { bundlePlaygroundIn } from "./playground-bundle.ts";
import { runToEnd } from "./subprocess.ts";

const run = promisify(execFile);

export async function setup({ vitest }: TestProject): Promise<() => void> {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-builds-"));
  const runs = (folder: string): boolean =>
    vitest.state.getPaths().some((path) => path.startsWith(resolve(folder)));
  await Promise.all([
    runs("test/e2e") && preparePrograms(directory, runs("test/e2e/package")),
    runs("test/e2e/browser") && prepareBrowserTests(join(directory, "site")),
  ]);
  return () => rmSync(directory, { recursive: true, force: true });
}

async function preparePrograms(directory: string, needsPackage: boolean): Promise<void> {
  // Several projects have this setup.
  if (process.env["BUILT_COMMAND"] !== undefined) return;
  const build = (): Promise<string> => buildCommand(join(directory, "command"));
  // An error in a declaration prevents packing, but must fail only the package's own tests.
  const buildInstead = ({ message }: Error): Promise<string> => {
    print(`cannot pack the release, so the tests use a separate build: ${message}`);
    return build();
  };
  const [command, playground] = await Promise.all([
    needsPackage ? packCommand(directory).catch(buildInstead) : build(),
    bundlePlaygroundIn(join(directory, "playground")),
  ]);
  Object.assign(process.env, {
    BUILT_COMMAND: command,
    BUILT_PLAYGROUND: playground,
    BUILT_PAGE: join(dirname(command), "page"),
  });
  // Fill the compile cache. Node.js writes it on a normal exit, but tests kill most nodes.
  for (const program of [await bundleNode(resolve(), null), playground]) {
    await runToEnd([process.execPath, program, "--help"]);
  }
}

/** Builds only what the command needs, which is faster than packing. Returns the command's path. */
async function buildCommand(directory: string): Promise<string> {
  const [command, page] = await Promise.all([
    bundleCommandIn(directory),
    ensureWebUiBuilt(resolve(), null, (problem) => {
      // Do not test an older build.
      throw new Error(problem);
    }),
  ]);
  cpSync(page, join(dirname(command), "page"), { recursive: true });
  cpSync("apps/see/helpers", join(dirname(command), "helpers"), { recursive: true });
  return command;
}

/** Packs the release, whose web UI then serves as the checkout's too. Returns the command's path. */
async function packCommand(directory: string): Promise<string> {
  const startTime = new Date();
  await run(process.execPath, ["apps/raftarium/pack/main.ts", "--out", directory]);
  const tarball = join(directory, globSync("*.tgz", { cwd: directory })[0]!);
  await run("tar", ["-xzf", tarball, "-C", directory]);
  rmSync(BUILT_PAGE_DIRECTORY, { recursive: true, force: true });
  cpSync(join(directory, "package/dist/page"), BUILT_PAGE_DIRECTORY, { recursive: true });
  // A source that was edited during the build makes it stale.
  utimesSync(join(BUILT_PAGE_DIRECTORY, "index.html"), startTime, startTime);
  process.env["PACKED"] ??= tarball;
  return join(directory, "package/dist/raftarium.js");
}

async function prepareBrowserTests(directory: string): Promise<void> {
  if (process.env["BUILT_SITE"] !== undefined) return;
  await buildSiteIn(directory);
  process.env["BUILT_SITE"] = directory;
  // Without a browser, each test that needs one fails with an explanation.
  const browser = findBrowser() ?? (await installBrowser());
  if (browser !== null) process.env["CHROMIUM"] = browser;
}
