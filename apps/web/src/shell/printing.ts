/** Switches the UI to the light theme and a non-scrolling layout while printing. */
import { flushSync } from "react-dom";
import type { AnimationLoop } from "../state/loop.ts";
import { showTheme, uiStore } from "../state/ui.ts";

/** Lets print.css scale a lesson's stage as a whole, because its marks are placed in pixels. */
function keepStageSize(): void {
  const area = document.querySelector<HTMLElement>(".stage-area");
  area?.style.setProperty("--screen-width", String(area.clientWidth));
  area?.style.setProperty("--screen-height", String(area.clientHeight));
}

export function installPrintHandlers(loop: AnimationLoop): void {
  let onScreen = uiStore.get().theme;
  const print = (printing: boolean) => {
    const { theme, printing: isPrinting } = uiStore.get();
    if (printing === isPrinting) return;
    if (printing) onScreen = theme;
    flushSync(() => {
      uiStore.change({ printing });
      showTheme(printing ? "light" : onScreen);
    });
    loop.draw();
  };
  // Switch to the print layout before the browser measures the page, because the browser scales the
  // whole page to fit its widest element.
  addEventListener("beforeprint", () => {
    keepStageSize();
    print(true);
  });
  addEventListener("afterprint", () => print(false));
  matchMedia("print").addEventListener("change", ({ matches }) => print(matches));
}
