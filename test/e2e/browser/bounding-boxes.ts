/** Measures the bounding boxes of elements in the web UI and detects overlaps. */
import type { Page } from "playwright-core";

export interface Box {
  readonly name: string;
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

/** Returns the bounding box of every visible element that matches `selector`. */
export async function boxesOf(page: Pick<Page, "locator">, selector: string): Promise<Box[]> {
  const boxes: Box[] = [];
  for (const element of await page.locator(selector).all()) {
    const box = await element.boundingBox();
    if (box === null || box.width === 0 || box.height === 0) continue;
    const label = (await element.getAttribute("aria-label")) ?? (await element.textContent()) ?? "";
    boxes.push({ name: `${selector} ${label.slice(0, 40)}`, ...box });
  }
  return boxes;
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
