/** For frame.ts: the diagram of time over a long recording, moved and zoomed all the time. */
import type { Page } from "playwright-core";

/** Opens it, with all of the recording in sight. */
export async function openDiagram(page: Page): Promise<void> {
  await page.getByRole("tab", { name: "Time" }).click();
  const diagram = page.getByRole("application", { name: "Diagram of time" });
  await diagram.waitFor();
  // Each press shows half as much again; more than there is does no harm.
  for (let at = 0; at < 9; at += 1) await diagram.press("-");
  await page.locator(".time-field[aria-busy=false]").waitFor({ timeout: 60_000 });
}

/**
 * From now on, in each frame: to and fro, and every few seconds from all of it to a hundredth and
 * back, as a hand on a wheel would.
 */
export async function moveDiagram(page: Page): Promise<void> {
  await page.evaluate(`(() => {
    const field = document.querySelector(".time-field");
    const box = field.getBoundingClientRect();
    const at = { clientX: box.left + box.width * 0.6, clientY: box.top + 60, bubbles: true };
    const begunMs = performance.now();
    const step = () => {
      const seconds = (performance.now() - begunMs) / 1000;
      const deltaX = 12 * Math.sign(Math.sin(seconds * 2));
      const deltaY = 9 * Math.sign(Math.sin(seconds * 1.5));
      field.dispatchEvent(new WheelEvent("wheel", { ...at, deltaX }));
      field.dispatchEvent(new WheelEvent("wheel", { ...at, deltaY: -deltaY }));
      requestAnimationFrame(step);
    };
    step();
  })()`);
}
