/** Tests the web UI under an imitation of Chrome's page translation. */
import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { collectConsoleErrors } from "./recorded-page.ts";
import { buttonOf, leaderOf, setUpSitePages } from "./site-pages.ts";
import { newcomerUrl } from "./newcomer-url.ts";

const openPage = setUpSitePages();

/**
 * Replaces each run of adjacent text nodes with nested <font> elements. It keeps the words, so that
 * locators still work. A translation is stale if React has since changed a node that it replaced.
 */
const TRANSLATOR = `{
  const sources = new WeakMap();
  const textOf = (nodes) => nodes.map((node) => node.data).join("");
  window.translatePage = () => {
    for (const parent of document.querySelectorAll("body :not(font, textarea, option)")) {
      if (!parent.translate) continue;
      for (const first of [...parent.childNodes]) {
        const run = [];
        for (let node = first; node instanceof Text; node = node.nextSibling) run.push(node);
        if (!first.isConnected || textOf(run).trim() === "") continue;
        const font = document.createElement("font");
        font.appendChild(document.createElement("font")).append(textOf(run));
        sources.set(font, run);
        parent.insertBefore(font, first);
        for (const node of run) parent.removeChild(node);
      }
    }
  };
  window.staleTexts = () => [...document.querySelectorAll("font:has(font)")]
    .filter((font) => font.textContent !== textOf(sources.get(font)))
    .map((font) => font.textContent);
  setInterval(translatePage, 200);
}`;

/** Matches code, the default key with its value, and the names of Figure 2. */
const LITERAL =
  /packages\/raft|fruit = pear|AppendEntries|RequestVote|[a-z](Index|Term)\b|votedFor/;

async function openTranslated(query: string) {
  const page = await openPage();
  const consoleErrors = collectConsoleErrors(page);
  await page.addInitScript(TRANSLATOR);
  await page.goto(query);
  async function expectCurrent(): Promise<void> {
    await page.evaluate("translatePage()");
    expect(consoleErrors).toEqual([]);
    expect(await page.evaluate("staleTexts()")).toEqual([]);
    const translated = await page
      .locator("font > font:visible:not(.visually-hidden *)")
      .allTextContents();
    expect(translated).not.toEqual([]);
    expect.soft(translated.filter((text) => LITERAL.test(text))).toEqual([]);
  }
  /** Clicks a button once the whole page is translated. */
  async function click(name: string): Promise<void> {
    await buttonOf(page, name).waitFor();
    await expectCurrent();
    await buttonOf(page, name).click();
  }
  return { page, click, expectCurrent };
}

const waitForText = (page: Page, text: string | RegExp) => page.getByText(text).first().waitFor();

test("the tutorial's put, walkthrough and crash stay current on a translated page", async () => {
  const { page, click, expectCurrent } = await openTranslated(newcomerUrl());
  await leaderOf(page).waitFor();
  await click("Put");
  await waitForText(page, /^Committed/);
  for (const name of ["Replay", "Next", "Next"]) await click(name);
  await page.getByText("Code", { exact: true }).click();
  await waitForText(page, "packages/raft/src/");
  for (const name of ["Next", "Next", "Previous", "Back to live", "Crash the leader"])
    await click(name);
  await buttonOf(page, /^Node \d, .*crashed/).waitFor();
  await page.getByLabel("Speed").selectOption("1");
  await leaderOf(page).waitFor();
  await expectCurrent();
});

test("a translated lesson shows its next step", async () => {
  const { page, click, expectCurrent } = await openTranslated("?lesson=a-write");
  await click("Do it for me");
  await waitForText(page, "✓ Done");
  await click("Next");
  await page.getByRole("img", { name: /^Step 2 of/ }).waitFor();
  await expectCurrent();
});

test("a translated challenge plays its solution and lists the rules", async () => {
  const { page, click, expectCurrent } = await openTranslated("?challenge=double-voter");
  await click("Hint");
  await click("Show a solution");
  await waitForText(page, "Goal reached");
  await click("Rules");
  await page.getByRole("region", { name: "Rules of Raft" }).waitFor();
  await expectCurrent();
});

test("a translated question checks an answer", async () => {
  const { page, click, expectCurrent } = await openTranslated(
    "?question=next-leader&logs=1.1.2_1.1_1",
  );
  await page.getByRole("checkbox", { name: "Node 3 can win" }).check();
  await click("Check");
  await waitForText(page, "Not correct");
  await expectCurrent();
});
