/** Tests that the web UI reports a failure instead of appearing to wait. */
import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { buttonOf, leaderOf, setUpSitePages } from "./site-pages.ts";

const openPage = setUpSitePages();

const resultOf = (page: Page) => page.getByRole("region", { name: "Result" });

test.each([
  ["?simulate", "simulation-worker", "The simulation"],
  ["?lesson=a-write", "simulation-worker", "The simulation"],
  ["?challenge=double-voter", "referee", "The simulation"],
  ["?question=next-leader&logs=1.1.2_1.1_1", "simulation-worker", "The simulation"],
  ["?life=1&nodes=1&seconds=3", "replay-seeded-run", "The simulation"],
  ["?life=1&nodes=1&seconds=3", "seeded-run", "Loading the page"],
  ["?simulate=42&at=20", "compression-worker", "compression of the history"],
])("%s says what to do if the chunk %s cannot be loaded", async (query, chunk, subject) => {
  const page = await openPage();
  await page.context().route(`**/assets/${chunk}-*.js`, (route) => route.abort());
  await page.goto(query);
  await page
    .getByText(new RegExp(`${subject} failed .*Reload the page`))
    .first()
    .waitFor();
});

test("a panel whose code fails to load shows an error and can be retried while the rest keeps working", async () => {
  const page = await openPage({ viewport: { width: 1440, height: 900 } });
  await page.goto("?simulate=42&at=1");
  await leaderOf(page).waitFor();
  await buttonOf(page, "Put").click();
  await resultOf(page).getByText("Waiting").first().waitFor();
  await page.getByRole("tab", { name: "Time" }).waitFor();
  await page.route("**/*", (route) => route.abort());
  await page.getByRole("tab", { name: "Time" }).click();
  const failed = page.getByRole("alert").filter({ hasText: "could not be loaded" });
  await failed.waitFor();
  await leaderOf(page).waitFor();
  await page.unroute("**/*");
  await failed.getByRole("button", { name: "Try again" }).click();
  await page.getByRole("application", { name: "Diagram of time" }).waitFor();
});

test("an exception in the simulation worker ends a waiting put, and Reload recovers", async () => {
  const page = await openPage();
  await page.goto("?simulate=42&at=1");
  await leaderOf(page).waitFor();
  await buttonOf(page, "Put").click();
  await resultOf(page).getByText("Waiting").first().waitFor();
  const worker = page.workers().find((each) => each.url().includes("simulation-worker"))!;
  await worker.evaluate(`void (performance.now = () => { throw new Error("no clock"); })`);
  await page.locator(".notice", { hasText: /The simulation failed .*no clock/ }).waitFor();
  await resultOf(page).getByText("Unknown").first().waitFor();
  await Promise.all([page.waitForEvent("load"), buttonOf(page, "Reload").click()]);
  await leaderOf(page).waitFor();
  expect(await page.getByText("The simulation failed").count()).toBe(0);
});

test("an old browser gets a warning, and a put that throws there does not keep waiting", async () => {
  const page = await openPage();
  await page.addInitScript("delete AbortSignal.any");
  await page.goto("?simulate=42&at=1");
  await page
    .getByRole("alert")
    .getByText(/too old.*Safari 17\.5/)
    .waitFor();
  await buttonOf(page, "Continue anyway").click();
  await leaderOf(page).waitFor();
  await page.evaluate("delete window.AbortController");
  await buttonOf(page, "Put").click();
  await page.getByText(/AbortController.*try another browser/).waitFor();
  await resultOf(page).getByText("Unknown").first().waitFor();
});

test("the page reports its own unhandled rejection, but not those of a browser extension", async () => {
  const page = await openPage();
  await page.goto("?simulate=42&nodes=1&at=1");
  await leaderOf(page).waitFor();
  const session = await page.context().newCDPSession(page);
  for (const [reason, url] of [
    ['new Error("locked wallet")', "chrome-extension://abc/inpage.js"],
    ["{ code: 4001 }", "chrome-extension://abc/inpage.js"],
    ['new Error("own defect")', new URL("own.js", page.url()).href],
  ]) {
    const expression = `setTimeout(() => Promise.reject(${reason}))\n//# sourceURL=${url}`;
    await session.send("Runtime.evaluate", { expression });
  }
  await page.getByText("own defect").waitFor();
  expect(await page.locator(".notice").count()).toBe(1);
});
