/** Tests what a published static site needs: licenses, link previews and its own offline cache. */
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { launchBrowser } from "./recorded-page.ts";
import { buildSite, serveSite, type Site } from "./static-site.ts";
import { expectLicenseNotices } from "../package/license-notices.ts";

let site: Site;
beforeAll(async () => {
  site = await buildSite();
});
afterAll(() => site?.close());

const read = (file: string): string => readFileSync(join(site.directory, file), "utf8");

test("the site has its license, and those of its page, workers and typefaces", () => {
  expect(read("LICENSE.txt")).toContain("Apache License");
  expectLicenseNotices(site.directory, [
    "react",
    "@flatten-js/interval-tree",
    "@fontsource-variable/newsreader",
  ]);
});

test("link previews keep the last segment of --url", () => {
  expect(read("index.html")).toContain('content="https://example.org/raft/preview.png"');
});

test("a new build deletes its site's old caches, but not those of another site on the host", async () => {
  const host = mkdtempSync(join(tmpdir(), "raftarium-host-"));
  writeFileSync(join(host, "index.html"), "");
  const server = await serveSite(host);
  onTestFinished(() => server.close());
  const { url } = server;
  const browser = await launchBrowser();
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  await page.goto(url);
  const deploy = async (folder: string, version: string): Promise<void> => {
    cpSync(site.directory, join(host, folder), { recursive: true });
    const worker = read("offline.js").replace(/[0-9a-f]{16}/, version);
    writeFileSync(join(host, folder, "offline.js"), worker);
    await page.evaluate(`navigator.serviceWorker.register("${folder}/offline.js?${version}").then(({ installing }) =>
      new Promise((resolve) => (installing.onstatechange = () => installing.state === "activated" && resolve())))`);
  };
  await deploy("a", "1");
  await deploy("b", "2");
  await deploy("a", "3");
  expect(await page.evaluate("caches.keys()")).toEqual([
    `raftarium ${url}b/ 2`,
    `raftarium ${url}a/ 3`,
  ]);
  await page.context().setOffline(true);
  await page.goto(`${url}b/`);
  await page.getByRole("button", { name: /^Node 1,/ }).waitFor();
});
