/**
 * The page for others: behind a reverse proxy as nginx is by default (Host is the target's, no sockets
 * pass), by an address with a token.
 */
import { once } from "node:events";
import { createServer, request, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startPlayground, type Playground } from "../processes/playground.ts";
import { launch, openPage } from "./recorded-page.ts";

/** A page of another site: by its host, as browsers tell sites apart. */
const MAIL = "/mail";
const SIZE = { width: 1280, height: 720 };

let proxy: Server;
let port: number;
/** What the printed address ends with. */
let token: string;
let playground: Playground;
let browser: Browser;

beforeAll(async () => {
  proxy = createServer((incoming, outgoing) => {
    const { method, url: path } = incoming;
    if (path === MAIL) {
      outgoing.writeHead(200, { "content-type": "text/html" });
      outgoing.end(`<a href="http://127.0.0.1:${port}/${token}">Look at my cluster</a>`);
      return;
    }
    const { upgrade: _, ...headers } = incoming.headers;
    const { host, port: target } = new URL(playground.url);
    const asked = { host: "127.0.0.1", port: target, method, path };
    const passed = request(
      { ...asked, headers: { ...headers, host, connection: "close" } },
      (answer) => {
        outgoing.writeHead(answer.statusCode ?? 502, answer.headers);
        answer.pipe(outgoing);
      },
    );
    passed.on("error", () => outgoing.destroy());
    outgoing.on("close", () => passed.destroy());
    incoming.pipe(passed);
  }).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  ({ port } = proxy.address() as AddressInfo);
  const open = ["--listen", "0.0.0.0", "--allow-origin", `http://127.0.0.1:${port}`];
  [playground, browser] = await Promise.all([
    startPlayground(["--nodes", "1", "--speed", "1", ...open]),
    launch(),
  ]);
  token = new URL(playground.url).search;
});

afterAll(async () => {
  await browser?.close();
  await playground?.close();
  proxy.closeAllConnections();
  proxy.close();
});

test("by the address that was named the page works, clicked in a mail, too", async () => {
  const { page } = await openPage(browser, `http://localhost:${port}${MAIL}`, SIZE);
  await page.getByRole("link").click();
  await page.getByRole("button", { name: /^Node 1, leader/ }).waitFor();
  expect(page.url()).toBe(`http://127.0.0.1:${port}/`);
  await page.getByRole("button", { name: "Put" }).click();
  await page.getByRole("region", { name: "Result" }).getByText("revision").waitFor();

  // Whoever looks at the past stays there when the proxy ends the connection.
  const tape = page.getByRole("slider", { name: "Moment shown" });
  await tape.press("Home");
  const shown = await tape.getAttribute("aria-valuetext");
  const again = page.waitForResponse(/recording\.jsonl\.gz/);
  proxy.closeAllConnections();
  await (await again).finished();
  await page.getByRole("button", { name: "Put" }).waitFor();
  expect(await tape.getAttribute("aria-valuetext")).toBe(shown);
});

test("by another it says what was refused, and how to allow it", async () => {
  const address = `http://localhost:${port}`;
  const { page } = await openPage(browser, `${address}/${token}`, SIZE);
  await page.getByText(`--allow-origin ${address} `).waitFor();
  expect(await page.getByRole("button").count()).toBe(0);
});
