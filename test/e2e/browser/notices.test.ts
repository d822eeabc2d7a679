/** Tests that notices, which all share one area, cover no control and belong to the shown moment. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { button, page, story } from "./current-page.ts";
import { frozenUrl, useSimulatedPage } from "./simulated-page.ts";
import { unfreezeAtLowestSpeed } from "./simulation-clock.ts";

const open = useSimulatedPage();

const VIEWPORTS = [
  { width: 1366, height: 657 },
  { width: 320, height: 640 },
];

async function openFile(name: string, buffer: Buffer): Promise<void> {
  const fileChooser = page.waitForEvent("filechooser");
  await page.locator('[data-control="Share"]').dispatchEvent("click");
  await page.getByRole("menuitem", { name: /^Open recording/ }).dispatchEvent("click");
  await (await fileChooser).setFiles({ name, mimeType: "text/plain", buffer });
}

/** Shows as many notices as the page keeps, by opening files that are no recordings. */
async function fillNotices(): Promise<void> {
  for (const letter of "abc") {
    const name = letter.repeat(60);
    await openFile(name, Buffer.alloc(0));
    await page.locator(".notice", { hasText: name }).waitFor();
  }
}

/** Returns the names of the controls that would be hit at a point of the notices' area. */
function findCoveredControls(): Promise<string[]> {
  return page.locator(".notices").evaluate((area) => {
    const { left, right, top, bottom } = area.getBoundingClientRect();
    const names = new Set<string>();
    for (let x = left + 1; x < right; x += 12) {
      for (let y = top + 1; y < bottom; y += 8) {
        const stack = area.ownerDocument.elementsFromPoint(x, y);
        for (const element of stack.slice(stack.indexOf(area) + 1))
          if (stack.includes(area) && element.matches("button, a, input, select, summary"))
            names.add(element.ariaLabel ?? element.textContent);
      }
    }
    return [...names];
  });
}

test.each(VIEWPORTS)(
  "at $width pixels, notices cover no control in free play",
  async (viewport) => {
    await open(frozenUrl(3, [{ kind: "crash", nodeId: 2 }]), { viewport });
    await fillNotices();
    expect(await findCoveredControls()).toEqual([]);
  },
);

test.each(VIEWPORTS)("at $width pixels, notices cover no control in a lesson", async (viewport) => {
  await open("?lesson=a-write", { viewport });
  await page.getByRole("region", { name: "Lesson" }).waitFor();
  await fillNotices();
  expect(await findCoveredControls()).toEqual([]);
});

test("a notice counts equal membership changes, and ends while other moments are shown", async () => {
  await open(frozenUrl(3));
  await unfreezeAtLowestSpeed(page);
  await button("Add node").click();
  const notice = page.locator(".notice");
  await notice.getByText("The request to add a node is in progress.").waitFor();
  await button("Add node").press("Enter");
  await notice.getByText("The requests to add a node (2 times) are in progress.").waitFor();

  await story().getByRole("button", { name: "Replay" }).first().click();
  await page.getByRole("region", { name: "Walkthrough" }).waitFor();
  expect(await notice.count()).toBe(0);
  await page.keyboard.press("Escape");
  await notice.waitFor();
  await page.getByRole("slider", { name: "Moment shown" }).press("ArrowLeft");
  await notice.waitFor({ state: "detached" });
});

test("the error about a file ends when another file has opened", async () => {
  await open(frozenUrl(3));
  await openFile("empty", Buffer.alloc(0));
  await page.locator(".notice").waitFor();
  await openFile("good", readFileSync("test/release/records/0.6.0/simulated.jsonl.gz"));
  await button("Play from here").waitFor();
  expect(await page.locator(".notice").count()).toBe(0);
});
