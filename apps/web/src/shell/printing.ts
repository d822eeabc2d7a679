/** Switches the UI to the light theme and a non-scrolling layout while printing. */
import { flushSync } from "react-dom";
import type { AnimationLoop } from "../state/loop.ts";
import { showTheme, uiStore } from "../state/ui.ts";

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
  addEventListener("beforeprint", () => print(true));
  addEventListener("afterprint", () => print(false));
  matchMedia("print").addEventListener("change", ({ matches }) => print(matches));
}
