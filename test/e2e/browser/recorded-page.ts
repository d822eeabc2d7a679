/**
 * Helpers that launch Chromium, build the web UI and open it on a recording without a cluster or a
 * server.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { extname, join } from "node:path";
import type { Observation } from "@raftarium/observer";
import {
  chromium,
  type Browser,
  type BrowserContext,
  type BrowserContextOptions,
  type Page,
} from "playwright-core";
import { installBrowser, findBrowser } from "./find-browser.ts";

const WEB = join(import.meta.dirname, "../../../apps/web");
const VITE = join(WEB, "node_modules/.bin/vite");
const ORIGIN = "http://raftarium.localhost";

export const CONTENT_TYPES: Record<string, string> = {
  ".html": "text/html",
  ".js": "text/javascript",
  ".css": "text/css",
  ".svg": "image/svg+xml",
  ".woff2": "font/woff2",
  ".png": "image/png",
};

const CHROMIUM_ARGS = [
  // The browser sends no DNS query, and reaches only loopback.
  "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE *.localhost, EXCLUDE 127.*, EXCLUDE ::1",
  "--no-proxy-server",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

export async function launchBrowser(): Promise<Browser> {
  const executablePath = findBrowser() ?? (await installBrowser());
  if (executablePath === null) {
    throw new Error("expected a Chromium, found none: install one, or set CHROMIUM to its path");
  }
  return await chromium.launch({ executablePath, args: CHROMIUM_ARGS });
}

export interface BuiltPage extends Disposable {
  readonly directory: string;
}

/**
 * Builds the web UI into a temporary directory that is removed on disposal. If the `BUILT_PAGE`
 * environment variable is set, reuses the shared build in that directory instead.
 */
export function buildPage(): BuiltPage {
  const built = process.env["BUILT_PAGE"];
  if (built !== undefined) return { directory: built, [Symbol.dispose]: () => {} };
  const directory = mkdtempSync(join(tmpdir(), "raftarium-page-"));
  const outDir = ["--outDir", directory, "--emptyOutDir", "--logLevel", "error"];
  const { status, stderr } = spawnSync(VITE, ["build", WEB, ...outDir], { encoding: "utf8" });
  const remove = () => rmSync(directory, { recursive: true, force: true });
  if (status !== 0) {
    remove();
    throw new Error(`expected the web UI to build, got: ${stderr}`);
  }
  return { directory, [Symbol.dispose]: remove };
}

export interface OpenedPage {
  readonly page: Page;
  /** The console errors, console warnings and uncaught exceptions so far. */
  readonly consoleErrors: readonly string[];
}

/**
 * Returns an array that collects the page's future console errors, console warnings and uncaught
 * exceptions.
 */
export function collectConsoleErrors(page: Page): readonly string[] {
  const consoleErrors: string[] = [];
  page.on("console", (message) => {
    if (message.text() === "Service Worker registration blocked by Playwright") return;
    if (message.type() === "error" || message.type() === "warning")
      consoleErrors.push(message.text());
  });
  page.on("pageerror", (error) => consoleErrors.push(error.message));
  return consoleErrors;
}

/**
 * The timeout of each Playwright action. It is generous because browsers are slow on a busy host.
 */
export const ACTION_TIMEOUT_MS = 120_000;

/**
 * Limits animations to 10 frames per second. Without a GPU, drawing a running cluster at the full
 * rate takes more CPU time than the cluster itself.
 */
export async function limitFrameRate(context: BrowserContext): Promise<void> {
  await context.addInitScript(`
    window.requestAnimationFrame = (draw) => setTimeout(() => draw(performance.now()), 1000 / 10);
    window.cancelAnimationFrame = (id) => clearTimeout(id);
  `);
}

/** Opens `url` in a new browser context, at a limited frame rate. */
export async function openPage(
  browser: Browser,
  url: string,
  viewport: { readonly width: number; readonly height: number },
): Promise<OpenedPage> {
  const context = await browser.newContext({ viewport });
  context.setDefaultTimeout(ACTION_TIMEOUT_MS);
  await limitFrameRate(context);
  const page = await context.newPage();
  const consoleErrors = collectConsoleErrors(page);
  await page.goto(url);
  return { page, consoleErrors };
}

/** Waits for two animation frames and then for all running animations to finish. */
export async function waitForAnimations(page: Page): Promise<void> {
  await page.evaluate(`new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))
    .then(() => Promise.allSettled(document.getAnimations().map((moving) => moving.finished)))
    .then(() => true)`);
}

export interface OpenedBuiltPage extends OpenedPage {
  /** Loads the web UI with a query string, and waits for its nodes. */
  readonly visit: (query: string) => Promise<void>;
  /** Like `visit`, for a recording. `query` holds additional parameters, such as "&at=end". */
  readonly visitRecording: (observations: readonly Observation[], query: string) => Promise<void>;
}

/** Opens an empty page that serves the built web UI without a server. */
export async function openBuiltPage(
  browser: Pick<Browser, "newContext">,
  built: BuiltPage,
  options: BrowserContextOptions,
): Promise<OpenedBuiltPage> {
  let recording = "";
  const context = await browser.newContext(options);
  await limitFrameRate(context);
  await context.route(`${ORIGIN}/**`, async (route) => {
    const { pathname } = new URL(route.request().url());
    if (pathname === "/recording.jsonl") {
      await route.fulfill({ body: recording, contentType: "application/jsonl" });
      return;
    }
    const name = pathname === "/" ? "/index.html" : pathname;
    const body = await readFile(join(built.directory, name)).catch(() => null);
    if (body === null) await route.fulfill({ status: 404, body: "not found" });
    else await route.fulfill({ body, contentType: CONTENT_TYPES[extname(name)] ?? "text/plain" });
  });
  const page = await context.newPage();
  page.setDefaultTimeout(ACTION_TIMEOUT_MS);
  const visit = async (query: string) => {
    await page.goto(`${ORIGIN}/${query}`);
    await page.getByRole("button", { name: /^Node 1,/ }).waitFor();
    await page.evaluate("document.fonts.ready.then(() => true)");
    await waitForAnimations(page);
  };
  const visitRecording: OpenedBuiltPage["visitRecording"] = (observations, query) => {
    recording = observations.map((observation) => JSON.stringify(observation)).join("\n");
    return visit(`?recording=/recording.jsonl${query}`);
  };
  return { page, consoleErrors: collectConsoleErrors(page), visit, visitRecording };
}

/**
 * Opens the web UI on a recording of `observations`. `query` holds additional URL parameters, such
 * as "&at=end".
 */
export async function openRecording(
  browser: Pick<Browser, "newContext">,
  built: BuiltPage,
  observations: readonly Observation[],
  query: string,
  options: BrowserContextOptions,
): Promise<OpenedPage> {
  const opened = await openBuiltPage(browser, built, options);
  await opened.visitRecording(observations, query);
  return opened;
}
