/** A fixture that opens recordings in one shared tab, which loads twice as fast as a new one. */
import type { Browser, BrowserContextOptions, Page } from "playwright-core";
import { beforeAll, expect } from "vitest";
import type { Scene } from "../../support/fixtures/scene.ts";
import {
  buildPage,
  launchBrowser,
  openBuiltPage,
  type BuiltPage,
  type OpenedBuiltPage,
} from "./recorded-page.ts";

interface PageOptions extends Pick<
  BrowserContextOptions,
  "colorScheme" | "forcedColors" | "hasTouch"
> {
  readonly viewport: { readonly width: number; readonly height: number };
  /** The URL parameters that choose the moment. Defaults to "&at=end". */
  readonly query?: string;
}

export let built: BuiltPage;
let browser: Browser;
let shared: OpenedBuiltPage;

export function useRecordings(): void {
  beforeAll(async () => {
    built = buildPage();
    browser = await launchBrowser();
    shared = await openBuiltPage(browser, built, {});
    return async () => {
      await browser.close();
      built[Symbol.dispose]();
    };
  });
}

/**
 * Opens a scenario's recording, as on a first visit. Then runs `act`, and asserts that no
 * console errors were logged.
 */
export async function withScenario<Result>(
  scenario: () => Pick<Scene, "observations">,
  options: PageOptions,
  act: (page: Page) => Promise<Result>,
): Promise<Result> {
  const { viewport, colorScheme = "light", forcedColors = "none", hasTouch = false } = options;
  // Touch support is fixed when a context is created.
  const opened = hasTouch ? await openBuiltPage(browser, built, { hasTouch }) : shared;
  const { page, consoleErrors } = opened;
  const earlierErrorCount = consoleErrors.length;
  await page.mouse.move(0, 0);
  await page.setViewportSize(viewport);
  await page.emulateMedia({ media: null, reducedMotion: null, colorScheme, forcedColors });
  await opened.visitRecording(scenario().observations, options.query ?? "&at=end");
  try {
    const result = await act(page);
    expect(consoleErrors.slice(earlierErrorCount)).toEqual([]);
    return result;
  } finally {
    if (opened === shared) await page.evaluate("localStorage.clear(), sessionStorage.clear()");
    else await page.context().close();
  }
}
