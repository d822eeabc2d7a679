/** Tests challenges and exercises on the static site. */
import { readFileSync } from "node:fs";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { findAxeViolations } from "./accessibility.ts";
import {
  ACTION_TIMEOUT_MS,
  collectConsoleErrors,
  launchBrowser,
  limitFrameRate,
} from "./recorded-page.ts";
import { buildSite, type Site } from "./static-site.ts";

let site: Site;
let browser: Browser;
let page: Page;
let consoleErrors: readonly string[];

beforeAll(async () => {
  site = await buildSite();
  browser = await launchBrowser();
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 } });
  await limitFrameRate(context);
  await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  page = await context.newPage();
  page.setDefaultTimeout(ACTION_TIMEOUT_MS);
  consoleErrors = collectConsoleErrors(page);
});
afterEach(() => expect(consoleErrors).toEqual([]));
afterAll(async () => {
  await browser?.close();
  site?.close();
});

const button = (name: string) => page.getByRole("button", { name, exact: true });
const node = (state: string) => page.getByRole("button", { name: new RegExp(`^Node ${state}`) });
const says = (text: string) =>
  page.getByRole("region", { name: "Challenge", exact: true }).getByText(text).waitFor();

async function choose(nodeId: number, item: string): Promise<void> {
  await node(`${nodeId},`).click();
  await page.getByRole("menuitem", { name: item }).click();
}

test.each(["lesson=a-write", "challenge=double-voter"])(
  "?%s never shows the playground's layout while it loads",
  async (query) => {
    await using fresh = await browser.newPage();
    await fresh.addInitScript(`new MutationObserver(() => {
    window.hadPlayground ||= document.querySelector(".page:not([data-directed])") !== null;
  }).observe(document, { subtree: true, childList: true, attributes: true })`);
    await fresh.goto(`${site.url}?${query}`);
    await fresh.locator(".page[data-directed]").waitFor({ timeout: ACTION_TIMEOUT_MS });
    expect(await fresh.evaluate("window.hadPlayground")).toBe(false);
  },
);

test("a printed lesson has its ring, logs and text below each other, and no controls", async () => {
  await using fresh = await browser.newPage();
  await fresh.goto(`${site.url}?lesson=a-write`);
  await fresh.locator(".large-log").waitFor({ timeout: ACTION_TIMEOUT_MS });
  await fresh.emulateMedia({ media: "print" });
  let bottom = 0;
  for (const selector of [".stage", ".large-log", ".lesson-text"]) {
    const box = (await fresh.locator(selector).boundingBox())!;
    expect(box.y, selector).toBeGreaterThanOrEqual(bottom - 1);
    bottom = box.y + box.height;
  }
  expect(await fresh.locator(".button:visible").count()).toBe(0);
});

test("a learner solves a challenge, replays it with the rule restored, and shares a link to the solution", async () => {
  await page.goto(site.url);
  await button("Challenges").click();
  await page.getByRole("list", { name: "Challenges" }).getByRole("link").first().click();
  await page.getByText("A rule is missing").waitFor();
  await node("3,").hover();
  await button("Crash node 3").click();
  await node("3, .*crashed").waitFor();
  await choose(2, "Isolate");
  await choose(1, "Pause");
  await says("Pause node 1");
  await button("Undo").click();
  await says("Taken back: Pause node 1.");
  await button("Take back action 1").click();
  await node("3, .*running").waitFor();
  await choose(1, "Time out now");
  await choose(2, "Time out now");
  await button("Unfreeze").click();
  await says("Goal reached in 3 actions");
  await page.getByLabel("Your name").fill("Ann");
  await button("Copy the link").click();
  await page.getByText("The link is copied").waitFor();
  const link = await page.evaluate<string>("navigator.clipboard.readText()");

  await button("Replay with the rule").click();
  await button("Stop the replay").click();
  await says("You stopped the replay");
  await button("Replay with the rule").click();
  await says("The rule held");
  await button("Rules").click();
  await page.getByRole("button", { name: /RequestVote reply 3 → \d \(rejected\)/ }).click();
  const highlighted = page.getByRole("region", { name: "Rules of Raft" }).locator("[aria-current]");
  await expect
    .poll(() => highlighted.allInnerTexts())
    .toEqual([expect.stringMatching(/^One vote per term[^]*already voted/)]);
  expect(await findAxeViolations(page)).toEqual([]);

  await page.goto(link);
  await says("The solution of Ann reaches the goal.");
  await says("Goal reached in 3 actions");
  await button("Challenges").click();
  await page.getByText("Solved in 3 actions").waitFor();
});

test("Unfreeze deselects a message that was selected among the pending events", async () => {
  await page.goto(`${site.url}?simulate`);
  await node("\\d, leader").waitFor();
  for (const name of ["Freeze", "Put", "More"]) await button(name).click();
  await page.getByRole("menuitem", { name: /^Rules/ }).click();
  await page
    .getByRole("button", { name: /^Due: .*→/ })
    .first()
    .click();
  const selection = page.getByRole("region", { name: "Rules of Raft" }).getByText(/^Selected: /);
  await selection.waitFor();
  await button("Unfreeze").click();
  await selection.waitFor({ state: "detached" });
});

test("the exercise editor rejects impossible logs, and HTML in a title is rendered as text", async () => {
  await page.goto(`${site.url}?simulate&editor`);
  await page.getByLabel("Title").fill("<img src=x> Elect");
  const logs = page.getByRole("textbox", { name: "Logs" });
  await logs.fill("1 1 3\n1 2 3\n1");
  await button("Create the link").click();
  await page.getByText("These logs are impossible").waitFor();
  await logs.fill("1 2\n1\n1");
  await button("Create the link").click();
  await page.goto((await page.getByRole("link", { name: "Try it" }).getAttribute("href"))!);
  await says("<img src=x> Elect");
  await choose(1, "Time out now");
  await button("Unfreeze").click();
  await says("Node 1 leads term 3");
});

test("a correct 'impossible' is handed in outside a set", async () => {
  await page.goto(`${site.url}?simulate&editor`);
  await page.getByLabel("Title").fill("Elect");
  await page.getByRole("textbox", { name: "Logs" }).fill("1\n1 2\n1 2");
  await page.locator("select:has([value=next])").selectOption("next");
  await page.getByLabel("Students answer with").selectOption("either");
  await button("Create the link").click();
  await page.goto((await page.getByRole("link", { name: "Try it" }).getAttribute("href"))!);
  await button("This is impossible").click();
  await page.evaluate("void (navigator.clipboard.write = () => Promise.reject())");
  await page.getByLabel("Your name").fill("Ann");
  await page.keyboard.press("Enter");
  await page.goto(await page.locator(".created-link").innerText());
  await says("The answer “impossible” of Ann is correct.");
});

test("a lecturer composes a set, and a student's link restores and grades the answers", async () => {
  const createdLink = async () =>
    (await page.getByRole("link", { name: "Try it" }).getAttribute("href"))!;
  await page.goto(`${site.url}?compose`);
  await page.getByRole("textbox", { name: "Logs" }).fill("1 1 2\n1 1\n1");
  await page.getByLabel("Introduction").fill("<img src=x> Week 3");
  await button("Add to the set").click();
  await page.getByRole("link", { name: "Make an exercise" }).click();
  await page.getByLabel("Title").fill("Elect");
  await page.getByRole("textbox", { name: "Logs" }).fill("1 2\n1\n1");
  await button("Create the link").click();
  await button("Add to the set").click();
  await page.getByText("Exercise: Elect").waitFor();
  // Adding the set to itself changes nothing, as the score below shows.
  const pasted = page.getByLabel("Link to an existing question");
  await pasted.fill(await createdLink());
  await button("Add from the link").click();
  await expect.poll(() => pasted.inputValue()).toBe("");

  const setLink = await createdLink();
  page.once("dialog", (dialog) => void dialog.accept());
  await button("New set").click();
  await page.getByText("Add a question or an exercise").waitFor();

  // A set would know the name that an earlier test has entered for a challenge.
  await page.evaluate("localStorage.clear()");
  await page.goto(setLink);
  await button("Start").click();
  const question = page.getByRole("region", { name: "Question", exact: true });
  await question.getByText("<img src=x> Week 3").waitFor();
  await button("Check").dblclick();
  await button("Answer “none”").waitFor();
  for (const nodeId of [1, 2, 3])
    await question.getByRole("checkbox", { name: `Node ${nodeId} can win` }).check();
  await button("Check").click();
  await question.getByText("Not correct").waitFor();
  await question.getByText("It loses with 1 of 3 votes").waitFor();
  await button("Next problem").click();
  await choose(1, "Time out now");
  await button("Unfreeze").click();
  await says("Your answer is saved");
  await page.getByRole("link", { name: "Continue or hand in" }).click();

  await page.getByText("Enter your name to get the link.").waitFor();
  expect(await page.locator(".created-link").count()).toBe(0);
  await page.getByLabel("Your name").fill("Bo");
  const handedIn = await createdLink();
  // The link may appear before the name is saved, which would undo the clearing.
  await expect
    .poll(() => page.evaluate("Object.values(localStorage)"))
    .toContain(new URL(handedIn).searchParams.get("answers"));
  await page.evaluate("localStorage.clear()");
  await page.goto(handedIn);
  await page.getByText("1 of 2 correct").waitFor();
  expect(await page.getByLabel("Your name").count()).toBe(0);
  await button("Exercise: Elect").click();
  await says("nothing that you do here is saved");
  await page.getByRole("link", { name: "All problems" }).click();
  await button("Make these answers mine").press("Enter");
  await page.getByLabel("Your name").waitFor();
  await page.goto(handedIn);
  await page.getByText("That replaces your 2 saved answers and the name “Bo”.").waitFor();
  await page.goto(handedIn.slice(0, -20));
  await page.getByText("This link is damaged").waitFor();

  await page.getByRole("link", { name: "Grade" }).click();
  const rows = [
    `Ann\t${handedIn.slice(0, -20)}`,
    `Bo\t${handedIn}`,
    `Cy\t${handedIn.split("&")[0]}`,
  ];
  await page.getByLabel("Hand-in links").fill(rows.join("\n"));
  await page
    .getByRole("combobox", { name: "Format" })
    .selectOption("Table pasted from a spreadsheet");
  await page.getByRole("combobox", { name: "Names" }).selectOption("Column 1 (Ann)");
  await page.getByRole("row", { name: "Bo 1 of 2 Not correct Correct" }).waitFor();
  const [file] = await Promise.all([page.waitForEvent("download"), button("Download CSV").click()]);
  expect(readFileSync(await file.path(), "utf8")).toMatch(
    /\nAnn,,,.*damaged.*\nBo,1,2,0,1,\d{6},Bo,,row 2,,Bo,http.*\nCy,,,.*Expected a link with answers/,
  );

  await page.getByRole("combobox", { name: "Format" }).selectOption({ index: 0 });
  await page.getByText("1 link without answers was ignored").waitFor();
  await page
    .getByRole("row", { name: "No name Ann" })
    .getByRole("button", { name: "line 1" })
    .click();
  await page.keyboard.press("Delete");
  await page.getByText("1 of 1 graded.").waitFor();

  await page.getByLabel("Hand-in links").fill(`Bo,${handedIn}\nDi,${handedIn}\nEd,"hard\nFay,13"`);
  await page.getByRole("combobox", { name: "Format" }).selectOption("Table as CSV with commas");
  await page.getByRole("rowheader", { name: "Bo / Di" }).waitFor();
  await page.getByRole("alert").getByText("a separator in row 3.").waitFor();

  await page.getByRole("link", { name: "Write questions" }).click();
  await page.goBack();
  await page.getByRole("rowheader", { name: "Bo / Di" }).waitFor();
  const archive = {
    name: "a.xlsx",
    mimeType: "application/zip",
    buffer: Buffer.from("PK\u0003\u0004\0\0"),
  };
  await page.getByLabel("Open a CSV or text file").setInputFiles(archive);
  await page.getByText("There is no link with answers yet.").waitFor();
});
