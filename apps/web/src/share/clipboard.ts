/** Clipboard access, with a fallback for browsers that deny it. */
import { showNotice } from "../state/ui.ts";

/** Writes text to the clipboard and returns true on success. */
export async function writeClipboard(text: Promise<string>): Promise<boolean> {
  // Avoid an unhandled rejection if the clipboard fails without awaiting the text.
  text.catch(() => {});
  try {
    await navigator.clipboard.write([new ClipboardItem({ "text/plain": text })]);
    return true;
  } catch {
    return false;
  }
}

/**
 * Copies text to the clipboard. If the browser denies that, selects the text for manual copying.
 */
export async function copyText(text: string, shownIn: Element | null): Promise<void> {
  if (await writeClipboard(Promise.resolve(text))) return showNotice("Copied.");
  if (shownIn !== null) getSelection()?.selectAllChildren(shownIn);
  showNotice("This browser lets no page copy. The text is selected: copy it by hand.");
}
