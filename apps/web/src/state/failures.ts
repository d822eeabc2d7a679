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

/** Matches the URL of a browser extension's script. Safari masks it. */
const EXTENSION_URL = /(?:-extension|webkit-masked-url):\/\//;

/** Returns true if an error's stack has frames of an extension, and none of this page. */
function isFromExtension({ stack = "", message }: Error): boolean {
  const frames = stack.replace(message, "");
  return EXTENSION_URL.test(frames) && !frames.includes(`${location.origin}/`);
}

function showIfOwn(error: unknown): void {
  // The page throws only `Error` objects. An event has none if it comes from another origin's script
  // or from a ResizeObserver.
  if (error instanceof Error && !isFromExtension(error)) showFailure(error);
}

export function showUncaughtErrors(): void {
  addEventListener("unhandledrejection", ({ reason }) => showIfOwn(reason));
  addEventListener("error", ({ error }) => showIfOwn(error));
}
