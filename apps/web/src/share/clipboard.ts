/** Clipboard access, with a fallback for browsers that deny it. */
import { IS_ON_LOOPBACK } from "../base/loopback.ts";
import { showNotice } from "../state/ui.ts";

/** Follows the notice about a copied link that is meant for other people. */
export const LINK_CAVEAT = IS_ON_LOOPBACK
  ? ` It leads to ${location.host}, so its reader needs a running playground there.`
  : "";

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
export async function copyText(text: string, shownIn: Element | null, caveat = ""): Promise<void> {
  if (await writeClipboard(Promise.resolve(text))) return showNotice(`Copied.${caveat}`);
  if (shownIn !== null) getSelection()?.selectAllChildren(shownIn);
  showNotice("This browser lets no page copy. The text is selected: copy it by hand.");
}
