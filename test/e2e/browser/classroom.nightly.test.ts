/** Tests that a student's work is credited and kept, and that small screens show a whole step. */
import type { Locator } from "playwright-core";
import { expect, test } from "vitest";
import { button, clickNodeMenuItem, page } from "./current-page.ts";
import { frozenUrl, useSimulatedPage } from "./simulated-page.ts";

const open = useSimulatedPage();

/** Opens a page without a cluster, for which `open` would wait. */
async function openQuestions(query: string): Promise<void> {
  await open(frozenUrl(1));
  await page.goto(new URL(query, page.url()).href);
  await page.getByRole("link", { name: "Grade" }).waitFor();
}

const lesson = () => page.getByRole("region", { name: "Lesson", exact: true });
const waitForStep = (number: number) =>
  lesson()
    .getByRole("img", { name: `Step ${number} of` })
    .waitFor();

type Intersection = Record<"boundingClientRect" | "intersectionRect", { readonly height: number }>;

// The tests do not load the types of these browser classes.
declare const KeyboardEvent: new (type: string, options: object) => Event;
declare const IntersectionObserver: new (callback: (entries: readonly Intersection[]) => void) => {
  observe(target: unknown): void;
};

/** Returns true if the screen and the containers clip less of an element than a line's leading. */
const isWhollyVisible = (element: Locator): Promise<boolean> =>
  element.evaluate(
    (target) =>
      new Promise<boolean>((resolve) => {
        new IntersectionObserver(([entry]) =>
          resolve(entry!.boundingClientRect.height - entry!.intersectionRect.height < 3),
        ).observe(target);
      }),
  );

async function completeStep(number: number): Promise<void> {
  await waitForStep(number);
  await button("Do it for me").click();
  await lesson().getByText("✓ Done").waitFor();
  await button("Next").click();
  await waitForStep(number + 1);
}

/** Waits until a later visit would continue at a step. */
function waitUntilSaved(name: string, step: number): Promise<void> {
  const readStep = `new Promise((resolve) => {
    indexedDB.open("raftarium").onsuccess = ({ target: { result: database } }) => {
      const request = database.transaction("values").objectStore("values").get("unfinished-lesson.${name}");
      request.onsuccess = () => resolve(request.result?.progress.at + 1);
    };
  })`;
  return expect.poll(() => page.evaluate(readStep)).toBe(step);
}

test("a win by hand counts after the shown solution was taken back", async () => {
  await open("?challenge=double-voter");
  await button("Show a solution").click();
  await page.getByText("This broke Election Safety").waitFor();
  await button("Take back action 1").click();
  await page.getByText("Taken back").waitFor();
  for (const nodeId of ["1", "2"]) await clickNodeMenuItem(nodeId, "Time out now");
  await button("Unfreeze").click();
  await page.getByText("You broke Election Safety").waitFor();
  await page.getByText("Hand in your solution").waitFor();
});

test("a lesson continues after the list, a reload and a later visit, until it is restarted", async () => {
  await open("?lesson=a-write");
  const address = page.url();
  await completeStep(1);
  await button("Lessons").click();
  await page.getByRole("list", { name: "Lessons" }).locator("[aria-current]").click();
  await completeStep(2);
  await waitUntilSaved("a-write", 3);
  await page.evaluate("sessionStorage.clear()");
  await page.goto("about:blank");
  await page.goto(address);
  await waitForStep(3);
  await button("Presentation mode").click();
  await page.reload();
  await button("Leave presentation mode").waitFor();
  await completeStep(3);
  await button("Back").click();
  await waitForStep(3);
  await page.getByRole("link", { name: "Restart lesson" }).click();
  await waitForStep(1);
  await page.goto(address);
  await waitForStep(1);
});

test("a later visit continues a step that began with a crash in frozen time", async () => {
  await open("?lesson=no-answer");
  const address = page.url();
  for (const step of [1, 2]) await completeStep(step);
  await waitUntilSaved("no-answer", 3);
  await page.goto("about:blank");
  await page.goto(address);
  await page.locator(".prediction").waitFor();
  await completeStep(3);
});

test("a reload right after a result shows the result's run, and Unfreeze dates the result", async () => {
  await open("?lesson=a-write");
  // The reload must come before the next periodic save.
  await page.addInitScript(`{
    const repeat = setInterval;
    window.setInterval = (run, ms) => repeat(() => window.skipsIntervals || run(), ms);
  }`);
  await page.goto(page.url());
  await waitForStep(1);
  await page.evaluate("sessionStorage.removeItem('raftarium.simulated')");
  await page.waitForFunction("window.skipsIntervals = 'raftarium.simulated' in sessionStorage");
  await button("Put").click();
  await page.waitForFunction("JSON.parse(sessionStorage['raftarium.lesson']).seen.length === 1");
  await page.reload();
  await lesson().getByText("✓ Done").waitFor();
  await page.getByText("pear on 1 of 5 disks").first().waitFor();
  const note = lesson().getByText("Time has run on");
  expect(await note.count()).toBe(0);
  await button("Unfreeze").click();
  await note.waitFor();
});

test("a reload keeps the score of Practice", async () => {
  await openQuestions("?practice=7");
  await page.locator("[aria-label=Question] input").first().press("Space");
  await button("Check").click();
  const score = page.getByText("of 1 right on the first try");
  await score.waitFor();
  await page.reload();
  await score.waitFor();
});

test("the editor saves the second copy of a question in its own place", async () => {
  await openQuestions("?compose");
  for (const number of [1, 2]) {
    await page.getByRole("button", { name: "Add to the set", disabled: false }).click();
    await button(`Edit problem ${number}`).waitFor();
  }
  await button("Edit problem 2").click();
  await button("Save problem 2").waitFor();
});

test("the editor keeps a title that is entered while a question is being added", async () => {
  await openQuestions("?compose");
  await page.getByRole("button", { name: "Add to the set", disabled: false }).waitFor();
  const title = page.getByLabel("Title of the set");
  await title.focus();
  // One task does both, so the size check cannot finish in between.
  await page.evaluate(`{
    document.querySelector(".composer .primary").click();
    document.execCommand("insertText", false, "Week 3");
  }`);
  await button("Edit problem 1").waitFor();
  expect(await title.inputValue()).toBe("Week 3");
});

test("a lesson shows no guide, and dates its result in the past", async () => {
  await open("?lesson=a-write");
  await button("All controls").click();
  const story = page.getByRole("region", { name: "What happened" });
  await story.waitFor();
  expect(await page.locator(".guide").count()).toBe(0);
  await button("Put").click();
  await lesson().getByText("✓ Done").waitFor();
  expect(await page.getByLabel("Value", { exact: true }).inputValue()).toBe("pear");
  const note = lesson().getByText("this describes a later moment");
  expect(await note.count()).toBe(0);
  await button("Unfreeze").click();
  await story
    .getByText(/committed/i)
    .first()
    .waitFor();
  expect(await page.locator(".guide").count()).toBe(0);
  await page.getByRole("slider", { name: "Moment shown" }).press("Home");
  await note.waitFor();
});

test("at 400 % zoom each step opens at its title, and a printed prediction has its options", async () => {
  await open("?lesson=a-write");
  await page.setViewportSize({ width: 320, height: 225 });
  await page.goto(page.url());
  for (const number of [1, 2]) {
    await page.locator("[data-highlight]").first().waitFor();
    await expect.poll(() => isWhollyVisible(lesson().locator("h3"))).toBe(true);
    await completeStep(number);
  }
  await page.emulateMedia({ media: "print" });
  expect(await page.locator(".prediction > button:visible").count()).toBe(3);
});

test("a slide shows a whole prediction and a challenge's Step, and returns Page Down to the deck", async () => {
  await openQuestions("?practice=7");
  const embed = (query: string) =>
    page.evaluate(
      `document.body.innerHTML = '<iframe src="${query}" width="640" height="360"></iframe>'`,
    );
  const frame = page.frameLocator("iframe");
  await embed("?challenge=forgetful-voter");
  await frame.getByRole("button", { name: "Step", exact: true }).waitFor();

  await embed("?lesson=a-write");
  await page.evaluate("void (onkeydown = ({ key }) => (document.title = key))");
  await frame.locator(".lesson h3").click();
  // The check and the key share one task, because a key after the prediction would reveal its answer.
  const advanceToPrediction = () =>
    frame.locator(".lesson").evaluate((element) => {
      if (element.querySelector(".prediction") !== null) return true;
      element.dispatchEvent(new KeyboardEvent("keydown", { key: "PageDown", bubbles: true }));
      return false;
    });
  await expect.poll(advanceToPrediction).toBe(true);
  for (const selector of [".lesson h3", ".prediction"])
    expect(await isWhollyVisible(frame.locator(selector)), selector).toBe(true);
  await expect
    .poll(async () => (await page.title()) === "PageDown" || page.keyboard.press("PageDown"))
    .toBe(true);
  expect(await frame.getByRole("link", { name: "Next lesson" }).count()).toBe(1);
});
