/** Tests touch gestures, and imitates how Safari reports input methods and focuses buttons. */
import { expect, test } from "vitest";
import { buttonOf, leaderOf, setUpSitePages } from "./site-pages.ts";
import { newcomerUrl } from "./newcomer-url.ts";

const openPage = setUpSitePages();

const TABLET = { viewport: { width: 820, height: 1180 }, hasTouch: true };

test("on a tablet, a second click or tap closes a menu, and fingers zoom and pan the time diagram", async () => {
  const page = await openPage(TABLET);
  await page.goto(newcomerUrl(5, { at: "3" }));
  // The menu avoids the nodes, which must not push it over its button.
  await leaderOf(page).waitFor();
  for (const press of ["click", "tap"] as const) {
    await buttonOf(page, "More")[press]();
    await page.getByRole("menu").waitFor();
    await buttonOf(page, "More")[press]();
    await expect.poll(() => buttonOf(page, "More").getAttribute("aria-expanded")).toBe("false");
  }

  await buttonOf(page, "Time").tap();
  expect((await page.locator(".time-finder input").boundingBox())!.width).toBeGreaterThan(120);
  const diagram = page.getByRole("application", { name: "Diagram of time" });
  await diagram.scrollIntoViewIfNeeded();
  const { x, y, height } = (await diagram.boundingBox())!;
  const session = await page.context().newCDPSession(page);
  const touch = (type: "touchStart" | "touchMove" | "touchEnd", offsets: readonly number[]) =>
    session.send("Input.dispatchTouchEvent", {
      type,
      touchPoints: offsets.map((offset, id) => ({ id, x: x + offset, y: y + height / 2 })),
    });
  // Time is frozen, so only a gesture changes the axis.
  const axis = () => page.locator(".time-axis").innerText();
  await expect.poll(axis).not.toBe("");
  for (const { from, to } of [
    { from: [300, 400], to: [100, 600] },
    { from: [100], to: [600] },
  ]) {
    const before = await axis();
    await touch("touchStart", from);
    await touch("touchMove", to);
    await touch("touchEnd", []);
    await expect.poll(axis).not.toBe(before);
  }
});

test("the Enter that confirms an input method's text sends no request, and Escape closes a popover that has no focused button", async () => {
  const page = await openPage();
  await page.goto(newcomerUrl(5, { at: "1" }));
  await leaderOf(page).waitFor();
  const value = page.getByRole("textbox", { name: "Value" });
  await value.fill("梨");
  await value.dispatchEvent("keydown", { key: "Enter", keyCode: 229, isComposing: false });
  await value.fill("plum");
  await value.press("Enter");
  await page.getByRole("region", { name: "Result" }).getByText("fruit = plum").first().waitFor();
  expect(await page.getByText("fruit = 梨").count()).toBe(0);

  await page.locator(".stage svg [aria-haspopup=dialog]").first().press("Enter");
  const popover = page.getByRole("dialog");
  await popover.getByRole("heading").click();
  await page.keyboard.press("Escape");
  await expect.poll(() => popover.count()).toBe(0);
});
