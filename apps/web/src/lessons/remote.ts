/** Maps the keys of a presentation remote to lesson navigation in lecture mode. */

export type RemoteAction = "next" | "back" | "stay";

const REMOTE_KEYS: Readonly<Record<string, RemoteAction>> = {
  PageDown: "next",
  PageUp: "back",
  // Remotes send these keys to start or end a slide show and to blank the screen. Ignore them.
  F5: "stay",
  Escape: "stay",
  ".": "stay",
};
/** Keys that activate the focused element if the user reached it with Tab. */
const ACTIVATION_KEYS = new Set(["Enter", " "]);
const ARROWS: Readonly<Record<string, RemoteAction>> = {
  ArrowRight: "next",
  ArrowDown: "next",
  ArrowLeft: "back",
  ArrowUp: "back",
};

export interface Focus {
  /** True if the focus is in a text field, menu or dialog, which handles keys itself. */
  readonly capturesKeys: boolean;
  /** True if the user moved the focus with the keyboard. */
  readonly isKeyboardFocus: boolean;
}

/** Returns a key's action in lecture mode, or null if the key keeps its normal behaviour. */
export function remoteActionOf(
  key: string,
  { capturesKeys, isKeyboardFocus }: Focus,
): RemoteAction | null {
  const action = REMOTE_KEYS[key];
  if (action === "next" || action === "back") return action;
  if (capturesKeys) return null;
  if (action !== undefined) return action;
  if (isKeyboardFocus) return null;
  return ACTIVATION_KEYS.has(key) ? "next" : (ARROWS[key] ?? null);
}
