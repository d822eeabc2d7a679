/** Tests which tabs read the observer stream through gRPC-Web, and which through a WebSocket. */
import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";
import { pipeline } from "node:stream";
import type { Browser, BrowserContext, Page } from "playwright-core";
import { beforeAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { startPlayground, type Playground } from "../processes/playground.ts";
import {
  ACTION_TIMEOUT_MS,
  collectConsoleErrors,
  launchBrowser,
  limitFrameRate,
} from "./recorded-page.ts";

const GRPC_WEB = "application/grpc-web+proto";

let playground: Playground;
let browser: Browser;
let context: BrowserContext;
let proxyUrl: string;

beforeAll(async () => {
  const proxy = createServer((socket) => {
    pipeline(socket, connect(Number(new URL(playground.url).port), "127.0.0.1"), socket, () => {});
  }).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  proxyUrl = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  playground = await startPlayground(["--nodes", "1", "--allow-origin", proxyUrl]);
  browser = await launchBrowser();
  return async () => {
    await browser.close();
    proxy.close();
    await playground.close();
  };
});

// The tabs of one context compete for the lock on the gRPC-Web stream.
beforeEach(async () => {
  context = await browser.newContext();
  context.setDefaultTimeout(ACTION_TIMEOUT_MS);
  await limitFrameRate(context);
  return () => context.close();
});

const waitForNode = (page: Page, health: string): Promise<void> =>
  page.getByRole("button", { name: new RegExp(`^Node 1,.* ${health}`) }).waitFor();

/** Navigates, and waits for the past that the page requests once its stream has begun. */
async function loadWithHistory(page: Page, navigate: () => Promise<unknown>): Promise<void> {
  await Promise.all([page.waitForResponse(/recording\.jsonl\.gz/), navigate()]);
}

/** Opens a tab, and lists in `streams` how it requests the observations. */
async function openTab(url: string): Promise<{ page: Page; streams: readonly string[] }> {
  const page = await context.newPage();
  const consoleErrors = collectConsoleErrors(page);
  onTestFinished(() => expect(consoleErrors).toEqual([]));
  const streams: string[] = [];
  page.on("websocket", () => streams.push("WebSocket"));
  page.on("request", (request) => {
    if (request.url().endsWith("/Observe")) streams.push(request.headers()["content-type"] ?? "");
  });
  await loadWithHistory(page, () => page.goto(url));
  await waitForNode(page, "running");
  return { page, streams };
}

test("the first tab uses gRPC-Web, also after a reload and Start over, and the second a WebSocket", async () => {
  const { page, streams } = await openTab(playground.url);
  await loadWithHistory(page, () => page.reload());
  await playground.call("CrashNode", { nodeId: 1 });
  await waitForNode(page, "crashed");
  await playground.call("StartOver");
  await waitForNode(page, "running");
  expect(streams).toEqual([GRPC_WEB, GRPC_WEB, GRPC_WEB]);
  expect((await openTab(playground.url)).streams).toEqual(["WebSocket"]);
});

test("the page's own Start over reports neither a lost playground nor a lost majority", async () => {
  const { page } = await openTab(playground.url);
  const headlines = new Set<string>();
  await page.exposeFunction("record", (text: string) => headlines.add(text));
  await page.evaluate(`{
    const line = document.querySelector(".sentence");
    const changes = { subtree: true, childList: true, characterData: true };
    new MutationObserver(() => record(line.textContent)).observe(line, changes);
  }`);
  page.once("dialog", (dialog) => void dialog.accept());
  await page.getByRole("button", { name: "More" }).click();
  await Promise.all([
    page.waitForEvent("load"),
    page.getByRole("menuitem", { name: "Start over" }).click(),
  ]);
  expect(headlines).toContain("Starting over…");
  expect([...headlines].filter((text) => /does not answer|Recover/.test(text))).toEqual([]);
});

test("a tab behind a proxy on loopback uses a WebSocket", async () => {
  expect((await openTab(`${proxyUrl}/${new URL(playground.url).search}`)).streams).toEqual([
    "WebSocket",
  ]);
});

test("a put that is pressed before the stream begins gets its result", async () => {
  const page = await context.newPage();
  const pressed = page.getByRole("button", { name: "Put" }).click();
  await page.route("**/", async (route) => {
    if (route.request().method() === "HEAD") await pressed;
    await route.continue();
  });
  await page.goto(playground.url);
  await page.getByRole("region", { name: "Result" }).getByText("Committed fruit").waitFor();
});

test("a tab whose gRPC-Web stream is held back changes to a WebSocket", async () => {
  await context.clock.install();
  // The page waits ten seconds for the first response.
  await context.route("**/Observe", () => context.clock.fastForward(10_000));
  expect((await openTab(playground.url)).streams).toEqual([GRPC_WEB, "WebSocket"]);
});
