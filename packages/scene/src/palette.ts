/**
 * The color palettes. The UI itself is neutral: a hue always identifies a term, and red always
 * means an invariant violation.
 *
 * The term hues come from Okabe and Ito's palette for color-blind readers ("Color Universal
 * Design") and also differ in lightness. A web UI test checks that they stay distinguishable under
 * color blindness.
 */
import { interpolateRgb } from "d3-interpolate";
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
  /** The colors of terms 1 to 7. `termColor` derives those of later terms. */
  readonly terms: readonly string[];
  /** The same colors with enough contrast for small text. */
  readonly termInks: readonly string[];
  /** The colors of the next few terms, which suit both shapes and text. */
  readonly laterTerms?: readonly string[];
}

export const DARK: Palette = {
  ground: "#0d1117",
  raised: "#121821",
  hairline: "#232c39",
  link: "#5c697b",
  lane: "#3a4657",
  text: "#e9e6df",
  muted: "#94a0b0",
  broken: "#ff4d4f",
  terms: ["#5898db", "#e99e10", "#bb719b", "#39cb94", "#f0e343", "#adb2fe", "#ce5b14"],
  termInks: ["#5898db", "#e99e10", "#bb719b", "#39cb94", "#f0e343", "#adb2fe", "#d3601c"],
  laterTerms: ["#86b82e", "#ff9ccb", "#8fe6f2"],
};

export const LIGHT: Palette = {
  ground: "#f6f3ec",
  raised: "#fffdf8",
  hairline: "#dcd6c9",
  link: "#8c8577",
  lane: "#b9b1a1",
  text: "#1d232c",
  muted: "#5b6470",
  broken: "#c62020",
  terms: ["#0091dd", "#b47702", "#8a2984", "#3c8372", "#696100", "#4d49bc", "#741e00"],
  termInks: ["#0071bb", "#9b6000", "#8a2984", "#317969", "#696100", "#4d49bc", "#741e00"],
  laterTerms: ["#127d00", "#c0307c", "#123f66"],
};

/** The indexes of the base colors, in their order around the color wheel. */
const WHEEL = [0, 5, 2, 6, 1, 4, 3];
const GOLDEN_RATIO = 0.618_034;

/**
 * Returns a term's color for text. A log can show any two terms together, so colors do not cycle.
 * Terms beyond the palette lie between two base colors, a golden angle from the previous term.
 */
export function termInk({ termInks, laterTerms, muted }: Palette, term: Term): string {
  const listed =
    term <= 0 ? muted : (termInks[term - 1] ?? laterTerms?.[term - 1 - termInks.length]);
  if (listed !== undefined) return listed;
  const position = ((term * GOLDEN_RATIO) % 1) * WHEEL.length;
  const inkAt = (at: number): string => termInks[WHEEL[Math.floor(at) % WHEEL.length]!] ?? muted;
  return interpolateRgb(inkAt(position), inkAt(position + 1))(0.25 + (position % 1) / 2);
}

/** Returns a term's color for shapes. */
export function termColor(palette: Palette, term: Term): string {
  return palette.terms[term - 1] ?? termInk(palette, term);
}
