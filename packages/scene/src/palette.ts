/**
 * The color palettes. The UI itself is neutral: a hue always identifies a term, and red always
 * means an invariant violation.
 *
 * The term hues come from Okabe and Ito's palette for color-blind readers ("Color Universal
 * Design") and also differ in lightness. A web UI test checks that they stay distinguishable under
 * color blindness.
 */
import type { Term } from "./types.ts";

export interface Palette {
  readonly ground: string;
  readonly raised: string;
  readonly hairline: string;
  /** The color of links that carry messages. Defaults to `muted`. */
  readonly link?: string;
  /** The color of links that are cut, or that lead to a node that is down. Defaults to `hairline`. */
  readonly lane?: string;
  readonly text: string;
  readonly muted: string;
  readonly broken: string;
  /** The colors of terms 1, 2, 3 and so on. They repeat cyclically. */
  readonly terms: readonly string[];
  /** The same colors with enough contrast for small text. */
  readonly termInks: readonly string[];
}

export const DARK: Palette = {
  ground: "#0d1117",
  raised: "#121821",
  hairline: "#232c39",
  link: "#586475",
  lane: "#3a4657",
  text: "#e9e6df",
  muted: "#94a0b0",
  broken: "#ff4d4f",
  terms: ["#5898db", "#e99e10", "#bb719b", "#39cb94", "#f0e343", "#adb2fe", "#ce5b14"],
  termInks: ["#5898db", "#e99e10", "#bb719b", "#39cb94", "#f0e343", "#adb2fe", "#d3601c"],
};

export const LIGHT: Palette = {
  ground: "#f6f3ec",
  raised: "#fffdf8",
  hairline: "#dcd6c9",
  link: "#b9b1a1",
  lane: "#b9b1a1",
  text: "#1d232c",
  muted: "#5b6470",
  broken: "#c62020",
  terms: ["#0091dd", "#b47702", "#8a2984", "#3c8372", "#696100", "#4d49bc", "#741e00"],
  termInks: ["#0071bb", "#9b6000", "#8a2984", "#317969", "#696100", "#4d49bc", "#741e00"],
};

/** Returns the index of a term's color, or -1 for term 0, which precedes the first election. */
export function termHue(term: Term): number {
  return term <= 0 ? -1 : (term - 1) % DARK.terms.length;
}

export function termColor(palette: Palette, term: Term): string {
  return palette.terms[termHue(term)] ?? palette.muted;
}
