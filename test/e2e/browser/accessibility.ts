/** Finds accessibility violations in the web UI with axe. */
import { AxeBuilder } from "@axe-core/playwright";
import type { Page } from "playwright-core";

type AxeViolations = [rule: string, elements: string[]][];

/** The axe rules whose results depend on the color theme. */
const COLOR_RULES = ["color-contrast", "link-in-text-block"];

/**
 * Returns the violated axe rules, each with the offending elements. The check runs with reduced
 * motion so that axe does not measure colors in the middle of an animation.
 */
export function findAxeViolations(page: Page): Promise<AxeViolations> {
  return runAxe(page);
}

/**
 * Checks each theme in turn and leaves the last one active. After the first theme, only the color
 * rules run.
 */
export async function findAxeViolationsInThemes(
  page: Page,
  themes: readonly ("dark" | "light")[] = ["dark", "light"],
): Promise<AxeViolations> {
  const found: AxeViolations = [];
  for (const [at, colorScheme] of themes.entries()) {
    await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    await page.locator(`html[data-theme=${colorScheme}]`).waitFor();
    found.push(...(await runAxe(page, at === 0 ? undefined : COLOR_RULES)));
  }
  return found;
}

/** @param rules the ids of the axe rules to run. Defaults to all rules. */
async function runAxe(page: Page, rules?: readonly string[]): Promise<AxeViolations> {
  const wasReduced = await page.evaluate("matchMedia('(prefers-reduced-motion)').matches");
  await page.emulateMedia({ reducedMotion: "reduce" });
  // The builder would inject and compile axe again for every run.
  const source = (await page.evaluate("'axe' in window")) === true ? { axeSource: ";" } : {};
  // For speed, collect details only for violations. axe's legacy mode avoids opening a second page,
  // which is needed only for iframes.
  const axe = new AxeBuilder({ page, ...source })
    .setLegacyMode()
    .options({ resultTypes: ["violations"] });
  if (rules !== undefined) axe.withRules([...rules]);
  const { violations } = await axe.analyze();
  if (wasReduced !== true) await page.emulateMedia({ reducedMotion: null });
  return violations.map(({ id, nodes }) => [id, nodes.map((node) => node.html)]);
}
