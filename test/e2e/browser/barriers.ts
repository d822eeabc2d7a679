/** What keeps people from using the page, as far as axe finds it. */
import { AxeBuilder } from "@axe-core/playwright";
import type { Page } from "playwright-core";

type Barriers = [rule: string, elements: string[]][];

/** The rules that look at colours. */
const COLOUR_RULES = ["color-contrast", "link-in-text-block"];

/**
 * Rules that are broken, each with the elements that break it. Looked for with motion reduced:
 * the colours of the middle of a flash are nobody's.
 */
export function barriersOn(page: Page): Promise<Barriers> {
  return look(page);
}

/** Of these themes, in turn; the last one stays. Only colours are looked at more than once. */
export async function barriersInThemes(
  page: Page,
  themes: readonly ("dark" | "light")[] = ["dark", "light"],
): Promise<Barriers> {
  const found: Barriers = [];
  for (const [at, colorScheme] of themes.entries()) {
    await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    await page.locator(`html[data-theme=${colorScheme}]`).waitFor();
    found.push(...(await look(page, at === 0 ? undefined : COLOUR_RULES)));
  }
  return found;
}

/** @param rules left out: all */
async function look(page: Page, rules?: readonly string[]): Promise<Barriers> {
  await page.emulateMedia({ reducedMotion: "reduce" });
  // What is in order is not described, only counted. The page has no frames: no other one is needed.
  const axe = new AxeBuilder({ page }).setLegacyMode().options({ resultTypes: ["violations"] });
  if (rules !== undefined) axe.withRules([...rules]);
  const { violations } = await axe.analyze();
  await page.emulateMedia({ reducedMotion: null });
  return violations.map(({ id, nodes }) => [id, nodes.map((node) => node.html)]);
}
