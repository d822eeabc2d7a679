/**
 * The `globalSetup` of the end-to-end tests. It builds what several files need, and passes the paths
 * to them in environment variables.
 */
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import type { TestProject } from "vitest/node";
import { bundleNode } from "../../apps/playground/src/local/bundle.ts";
import { ensureWebUiBuilt } from "../../apps/playground/src/web-ui/build.ts";
import { findBrowser, installBrowser } from "../e2e/browser/find-browser.ts";
import { buildSiteIn } from "../e2e/browser/static-site.ts";
import { bundleCommandIn } from "../e2e/processes/bundled-command.ts";
import { bundlePlaygroundIn } from "./playground-bundle.ts";
import { runToEnd } from "./subprocess.ts";

export async function setup({ vitest }: TestProject): Promise<() => void> {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-builds-"));
  const runs = (folder: string): boolean =>
    vitest.state.getPaths().some((path) => path.startsWith(resolve(folder)));
  await Promise.all([
    runs("test/e2e") && preparePrograms(join(directory, "command")),
    runs("test/e2e/browser") && prepareBrowserTests(join(directory, "site")),
  ]);
  return () => rmSync(directory, { recursive: true, force: true });
}

async function preparePrograms(directory: string): Promise<void> {
  // Several projects have this setup.
  if (process.env["BUILT_COMMAND"] !== undefined) return;
  const [command, playground, page] = await Promise.all([
    bundleCommandIn(directory),
    bundlePlaygroundIn(directory),
    ensureWebUiBuilt(resolve(), null, (problem) => {
      // Do not test an older build.
      throw new Error(problem);
    }),
  ]);
  cpSync(page, join(dirname(command), "page"), { recursive: true });
  cpSync("apps/see/helpers", join(dirname(command), "helpers"), { recursive: true });
  Object.assign(process.env, {
    BUILT_COMMAND: command,
    BUILT_PLAYGROUND: playground,
    BUILT_PAGE: page,
  });
  // Fill the compile cache. Node.js writes it on a normal exit, but tests kill most nodes.
  for (const program of [await bundleNode(resolve(), null), playground]) {
    await runToEnd([process.execPath, program, "--help"]);
  }
}

async function prepareBrowserTests(directory: string): Promise<void> {
  if (process.env["BUILT_SITE"] !== undefined) return;
  await buildSiteIn(directory);
  process.env["BUILT_SITE"] = directory;
  // Without a browser, each test that needs one fails with an explanation.
  const browser = findBrowser() ?? (await installBrowser());
  if (browser !== null) process.env["CHROMIUM"] = browser;
}
