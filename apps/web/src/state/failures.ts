/** Tells the user about unexpected errors, which would otherwise look like an endless wait. */
import { PageFailure } from "../base/page-failure.ts";
import { messageOf } from "../commands/types.ts";
import { showNotice } from "./ui.ts";

/** Shows a notice that stays until the user dismisses it. */
export function showFailure(error: unknown): void {
  const { message } =
    error instanceof PageFailure ? error : new PageFailure("An operation", messageOf(error));
  showNotice(message, { label: "Reload", run: () => location.reload() });
}

export function showUncaughtErrors(): void {
  addEventListener("unhandledrejection", ({ reason }) => showFailure(reason));
  addEventListener("error", ({ error }) => {
    // The event has no error if it comes from another origin's script or from a ResizeObserver.
    if (error instanceof Error) showFailure(error);
  });
}
