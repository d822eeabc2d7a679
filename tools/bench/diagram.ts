/** Pans and zooms the web UI's time diagram continuously, for `frame.ts --diagram`. */
import type { Page } from "playwright-core";

/** Opens the time diagram and zooms out to show the whole recording. */
export async function openDiagram(page: Page): Promise<void> {
  await page.getByRole("tab", { name: "Time" }).click();
  const diagram = page.getByRole("application", { name: "Diagram of time" });
  await diagram.waitFor();
  // Each key press zooms out by a factor of 1.5. Extra presses have no effect.
  for (let at = 0; at < 9; at += 1) await diagram.press("-");
  await page.locator(".time-field[aria-busy=false]").waitFor({ timeout: 60_000 });
}

/**
 * Dispatches mouse wheel events to the space-time diagram in every frame from now on. The events
 * pan back and forth, and every few seconds zoom from the whole recording to a hundredth of it and
 * back.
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
