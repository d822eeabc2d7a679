/** Tests the pixels of inverted labels in contrast themes, which axe-core does not examine. */
import type { Locator } from "playwright-core";
import { expect, test } from "vitest";
import { buttonOf, leaderOf, setUpSitePages } from "./site-pages.ts";
import { frozenUrl } from "./simulated-page.ts";
import { advanceUntil, installSimulationClock } from "./simulation-clock.ts";

const openPage = setUpSitePages();

/** Returns the contrast ratio of the lightest and the darkest pixel inside an element's text. */
async function contrastOf(label: Locator): Promise<number> {
  const clip = await label.evaluate((element) => {
    const range = element.ownerDocument.createRange();
    range.selectNodeContents(element);
    // The first box of a line of code is its indentation.
    const { x, y, width, height } = [...range.getClientRects()].at(-1);
    return { x: x + 2, y: y + height / 4, width: width - 4, height: height / 2 };
  });
  const png = await label.page().screenshot({ clip, animations: "disabled" });
  const pixels = await label.page().evaluate<number[]>(`
    createImageBitmap(new Blob([new Uint8Array([${png.join()}])])).then((image) => {
      const context = new OffscreenCanvas(image.width, image.height).getContext("2d");
      context.drawImage(image, 0, 0);
      return [...context.getImageData(0, 0, image.width, image.height).data];
    })`);
  const linear = (at: number): number => (pixels[at]! / 255) ** 2.2;
  const luminances = Array.from(
    { length: pixels.length / 4 },
    (_, at) => 0.2126 * linear(4 * at) + 0.7152 * linear(4 * at + 1) + 0.0722 * linear(4 * at + 2),
  );
  return (Math.max(...luminances) + 0.05) / (Math.min(...luminances) + 0.05);
}

test("inverted labels are legible in light and dark forced colors", async () => {
  const page = await openPage({ forcedColors: "active" });
  const expectLegible = async (...labels: readonly Locator[]): Promise<void> => {
    for (const colorScheme of ["light", "dark"] as const) {
      await page.emulateMedia({ colorScheme });
      for (const label of labels)
        expect
          .soft(
            await contrastOf(label.first()),
            `${await label.first().innerText()}, ${colorScheme}`,
          )
          .toBeGreaterThan(4.5);
    }
  };
  await installSimulationClock(page);
  await page.goto(frozenUrl(3));
  await leaderOf(page).click();
  const crash = page.getByRole("menuitem", { name: "Crash", exact: true });
  await expectLegible(crash, buttonOf(page, "Put"));
  await crash.press("Escape");
  await buttonOf(page, "Put").click();
  await advanceUntil(page.getByText("A majority stored it"));
  for (const name of ["Replay", /commits entry/, "Code"]) await buttonOf(page, name).click();
  await expectLegible(page.locator("pre mark"), buttonOf(page, "Next"), page.locator(".tag"));
});
