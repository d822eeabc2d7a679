/**
 * Sanitizes user-supplied text for the web UI, images and terminals, so that it can neither inject
 * control sequences nor reorder the surrounding text.
 */

/**
 * Control characters, lone surrogates, and invisible characters that hide text or change its
 * direction. The joiners U+200C and U+200D are allowed because Persian and emoji need them. All
 * remaining characters are valid in XML.
 */
const CONTROL =
  "[\\p{Cc}\\p{Cs}\\u00ad\\u061c\\u180e\\u200b\\u200e\\u200f\\u2028-\\u202e\\u2060-\\u206f\\ufeff" +
  "\\ufff9-\\ufffb\\ufffe\\uffff\\u{e0000}-\\u{e007f}]";

/** Right-to-left scripts: Hebrew, Arabic and the neighboring Unicode blocks. */
const RTL =
  "[\\u0590-\\u08ff\\ufb1d-\\ufdff\\ufe70-\\ufefc\\u{10800}-\\u{10fff}\\u{1e800}-\\u{1efff}]";
/** A run of right-to-left words, including the spaces and digits between them. */
const RTL_RUN = `${RTL}+(?:[ \\d\\u200c\\u200d]+${RTL}+)*`;

/** Conventional escape sequences for tab, line feed and carriage return, by code point. */
export const WHITESPACE_ESCAPES: Readonly<Record<number, string>> = {
  9: "\\t",
  10: "\\n",
  13: "\\r",
};

const controlPattern = new RegExp(CONTROL, "u");
const needsSanitizing = new RegExp(`${CONTROL}|${RTL}`, "u");
// Match right-to-left text that is already wrapped in bidi isolates, so that sanitizing is
// idempotent.
const isolated = `\\u2068${RTL_RUN}\\u2069`;
const escapePattern = new RegExp(`${isolated}|${CONTROL}`, "gu");
const sanitizePattern = new RegExp(`${isolated}|${RTL_RUN}|${CONTROL}`, "gu");

/** Returns true if the text contains a control character or an invisible formatting character. */
export function hasControlCharacters(text: string): boolean {
  return controlPattern.test(text);
}

/**
 * Returns a single line that is safe to display. Control characters are escaped as `\u{1b}` and
 * line breaks as `\n`. Right-to-left runs are wrapped in bidi isolates (U+2068, U+2069), so that
 * `key=123` keeps its order for any key. The function is idempotent.
 *
 * @param kept control characters to leave unescaped, such as a newline.
 */
export function sanitizeForDisplay(text: string, kept = ""): string {
  return needsSanitizing.test(text)
    ? text.replaceAll(sanitizePattern, (part) => sanitizeMatch(part, kept))
    : text;
}

/** Removes bidi isolates so that sanitized text can be truncated. Sanitize the result again. */
export function stripBidiIsolates(text: string): string {
  return text.replaceAll(/[\u2068\u2069]/gu, "");
}

/** Escapes control characters without adding bidi isolates, for output that programs may parse. */
export function escapeControlCharacters(text: string, kept = ""): string {
  return hasControlCharacters(text)
    ? text.replaceAll(escapePattern, (part) => sanitizeMatch(part, kept))
    : text;
}

function sanitizeMatch(part: string, kept: string): string {
  if (part.startsWith("\u2068") && part.length > 1) return part;
  if (!hasControlCharacters(part)) return `\u2068${part}\u2069`;
  if (kept.includes(part)) return part;
  const point = part.codePointAt(0)!;
  return WHITESPACE_ESCAPES[point] ?? `\\u{${point.toString(16)}}`;
}
