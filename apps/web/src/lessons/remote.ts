/** Maps the keys of a presentation remote to lesson navigation in lecture mode. */

export type Turn = "next" | "back" | "stay";

const TURNS: Readonly<Record<string, Turn>> = {
  PageDown: "next",
  PageUp: "back",
  // Remotes send these keys to start or end a slide show and to blank the screen. Ignore them.
  F5: "stay",
  Escape: "stay",
  ".": "stay",
};
/** Keys that activate the focused element if the user reached it with Tab. */
const PRESSING = new Set(["Enter", " "]);
const ARROWS: Readonly<Record<string, Turn>> = {
  ArrowRight: "next",
  ArrowDown: "next",
  ArrowLeft: "back",
  ArrowUp: "back",
};

export interface Focus {
  /** True if the focus is in a text field, menu or dialog, which handles keys itself. */
  readonly isTaken: boolean;
  /** True if the user moved the focus with the keyboard. */
  readonly isChosen: boolean;
}

/** Returns a key's action in lecture mode, or null if the key keeps its normal behaviour. */
export function turnOf(key: string, { isTaken, isChosen }: Focus): Turn | null {
  const turn = TURNS[key];
  if (turn === "next" || turn === "back") return turn;
  if (isTaken) return null;
  if (turn !== undefined) return turn;
  if (isChosen) return null;
  return PRESSING.has(key) ? "next" : (ARROWS[key] ?? null);
}
