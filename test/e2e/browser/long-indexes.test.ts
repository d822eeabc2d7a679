/** Tests that the logs stay legible with the long indexes of a restored cluster. */
import { expect, test } from "vitest";
import { healthy } from "../../support/fixtures/scenarios.ts";
import { useRecordings, withScenario } from "./shared-recordings.ts";

useRecordings();

const OFFSET = 31_468_111_000_000;

test("indexes of 14 digits fit the headings and the snapshot labels", async () => {
  const observations = JSON.parse(JSON.stringify(healthy().observations), (key, value) =>
    /index$/i.test(key) && typeof value === "number" ? value + OFFSET : value,
  );
  const options = { viewport: { width: 1280, height: 720 } };
  await withScenario(
    () => ({ observations }),
    options,
    async (page) => {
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
    },
  );
});
