/**
 * Tests the web UI with a token URL behind a reverse proxy. The proxy behaves like nginx's default
 * configuration: it rewrites the Host header and does not forward WebSocket upgrades.
 */
import { once } from "node:events";
import { createServer, request, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import type { Browser } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { startPlayground, type Playground } from "../processes/playground.ts";
import { launchBrowser, openPage } from "./recorded-page.ts";

/**
 * The path of a mock webmail page. The test loads it under another host name, so the browser treats
 * its link as cross-site.
 */
const MAIL_PATH = "/mail";
const SIZE = { width: 1280, height: 720 };

let proxy: Server;
let port: number;
/** The query string of the URL that the playground prints, which contains the access token. */
let token: string;
let playground: Playground;
let browser: Browser;

beforeAll(async () => {
  proxy = createServer((incoming, outgoing) => {
    const { method, url: path } = incoming;
    if (path === MAIL_PATH) {
      outgoing.writeHead(200, { "content-type": "text/html" });
      outgoing.end(`<a href="http://127.0.0.1:${port}/${token}">Look at my cluster</a>`);
      return;
    }
    const { upgrade: _, ...headers } = incoming.headers;
    const { host, port: target } = new URL(playground.url);
    const upstreamOptions = { host: "127.0.0.1", port: target, method, path };
    const upstreamRequest = request(
      { ...upstreamOptions, headers: { ...headers, host, connection: "close" } },
      (response) => {
        outgoing.writeHead(response.statusCode ?? 502, response.headers);
        response.pipe(outgoing);
      },
    );
    upstreamRequest.on("error", () => outgoing.destroy());
    outgoing.on("close", () => upstreamRequest.destroy());
    incoming.pipe(upstreamRequest);
  }).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  ({ port } = proxy.address() as AddressInfo);
  const exposeArgs = ["--listen", "0.0.0.0", "--allow-origin", `http://127.0.0.1:${port}`];
  [playground, browser] = await Promise.all([
    startPlayground(["--nodes", "1", "--speed", "1", ...exposeArgs]),
    launchBrowser(),
  ]);
  token = new URL(playground.url).search;
});

afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));

afterAll(async () => {
  await browser?.close();
  await playground?.close();
  proxy.closeAllConnections();
  proxy.close();
});

test("the web UI works behind a proxy at an allowed origin when opened from a cross-site link", async () => {
  const { page } = await openPage(browser, `http://localhost:${port}${MAIL_PATH}`, SIZE);
  await page.getByRole("link").click();
  await page.getByRole("button", { name: /^Node 1, leader/ }).waitFor();
  expect(page.url()).toBe(`http://127.0.0.1:${port}/`);
  await page.getByRole("button", { name: "Put" }).click();
  await page.getByRole("region", { name: "Result" }).getByText("took").waitFor();
  await page
    .getByRole("region", { name: "Result" })
    .getByTitle(/^revision \d+, /)
    .waitFor();

  // If the user is viewing a past time, the web UI must keep showing that time when the proxy drops
  // the connection.
  const timeline = page.getByRole("slider", { name: "Moment shown" });
  await timeline.press("Home");
  const shown = await timeline.getAttribute("aria-valuetext");
  // A download that the proxy cuts off has a response too, but never finishes.
  const reloaded = page.waitForEvent("requestfinished", (each) =>
    each.url().includes("/recording"),
  );
  proxy.closeAllConnections();
  await reloaded;
  await page.getByRole("button", { name: "Put" }).waitFor();
  expect(await timeline.getAttribute("aria-valuetext")).toBe(shown);
});

test("at an origin that is not allowed, the web UI shows the --allow-origin flag to use", async () => {
  const address = `http://localhost:${port}`;
  const { page } = await openPage(browser, `${address}/${token}`, SIZE);
  await page.getByText(`--allow-origin ${address} `).waitFor();
  expect(await page.getByRole("button").count()).toBe(0);
});

test("below a path prefix, the web UI says that it needs an address without a path", async () => {
  const address = `http://127.0.0.1:${port}`;
  const { page } = await openPage(browser, `${address}/${token}`, SIZE);
  await page.route(
    ({ pathname }) => !pathname.startsWith("/proxy/7100/"),
    (route) => route.fulfill({ status: 404 }),
  );
  await page.goto(`${address}/proxy/7100/`);
  await page.getByText("can't run below the path prefix /proxy/7100/").waitFor();
});
