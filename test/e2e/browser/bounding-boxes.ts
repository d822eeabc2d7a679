/** Measures the bounding boxes of elements in the web UI and detects overlaps. */
import type { Locator, Page } from "playwright-core";

export interface Box {
  readonly name: string;
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

/**
 * Returns the bounding box of every visible element that matches `selector`, relative to its frame.
 * All boxes are measured at the same moment.
 */
export async function boxesOf(page: Pick<Page, "locator">, selector: string): Promise<Box[]> {
  const boxes = await page.locator(selector).evaluateAll((elements) =>
    elements.map((element): Box => {
      const { x, y, width, height } = element.getBoundingClientRect();
      const label = element.getAttribute("aria-label") ?? element.textContent;
      return {
        name: `${element.getAttribute("class")} ${label.slice(0, 40)}`,
        x,
        y,
        width,
        height,
      };
    }),
  );
  return boxes.filter(({ width, height }) => width > 0 && height > 0);
}

export function contains(outer: Box, inner: Box): boolean {
  return (
    inner.x >= outer.x - 0.5 &&
    inner.y >= outer.y - 0.5 &&
    inner.x + inner.width <= outer.x + outer.width + 0.5 &&
    inner.y + inner.height <= outer.y + outer.height + 0.5
  );
}

export function overlaps(a: Box, b: Box): boolean {
  // Allow half a pixel of overlap for rounding errors.
  return (
    a.x + a.width > b.x + 0.5 &&
    b.x + b.width > a.x + 0.5 &&
    a.y + a.height > b.y + 0.5 &&
    b.y + b.height > a.y + 0.5
  );
}

export function findOverlaps(boxes: readonly Box[]): string[] {
  const found: string[] = [];
  boxes.forEach((a, at) => {
    for (const b of boxes.slice(at + 1)) {
      if (overlaps(a, b)) found.push(`${a.name} | ${b.name}`);
    }
  });
  return found;
}

/** Returns true if the center of an element is neither scrolled out of view nor covered. */
export function isInView(locator: Locator): Promise<boolean> {
  return locator.evaluate((element) => {
    const { x, y, width, height } = element.getBoundingClientRect();
    return element.contains(element.ownerDocument.elementFromPoint(x + width / 2, y + height / 2));
  });
}
