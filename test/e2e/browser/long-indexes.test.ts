/** Tests that the logs stay legible with the long indexes of a restored cluster. */
import { expect, onTestFinished, test } from "vitest";
import { healthy } from "../../support/fixtures/scenarios.ts";
import { buildPage, launchBrowser, openRecording } from "./recorded-page.ts";

const OFFSET = 31_468_111_000_000;

test("indexes of 14 digits fit the headings and the snapshot labels", async () => {
  using built = buildPage();
  const browser = await launchBrowser();
  onTestFinished(() => browser.close());
  const observations = JSON.parse(JSON.stringify(healthy().observations), (key, value) =>
    /index$/i.test(key) && typeof value === "number" ? value + OFFSET : value,
  );
  const { page } = await openRecording(browser, built, observations, "&at=end", {
    viewport: { width: 1280, height: 720 },
  });
  await page.getByRole("button", { name: "More", exact: true }).click();
  await page.getByRole("menuitem", { name: "Enlarge the logs" }).click();
  await page
    .getByRole("table", { name: "Large logs" })
    .getByTitle(`Index ${OFFSET + 8}`)
    .waitFor();
  await page.locator(".compacted").first().waitFor();
  const overflowing = await page
    .locator("[role=columnheader][title], .compacted, .slot.snapshot")
    .evaluateAll((labels) =>
      labels
        .filter((label) => label.scrollWidth > label.clientWidth + 2)
        .map((label) => label.textContent),
    );
  expect(overflowing).toEqual([]);
});
