/** Formats Markdown for the generated parts of the reference, and inserts it into a page. */

const GENERATED = /(<!-- generated: (.+?) -->\n)[^]*?(<!-- end generated -->)/g;

export const code = (text: string): string => `\`${text}\``;

export const codeList = (names: readonly string[]): string => names.map(code).join(", ");

export const formatCount = (count: number): string => count.toLocaleString("en-US");

/** Returns a table without padding, so that a changed row changes only its own line. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  return [head, head.map(() => "---"), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`)
    .join("\n");
}

/**
 * Puts each part between its `<!-- generated: NAME -->` and the next `<!-- end generated -->`.
 *
 * @throws Error if the page's markers do not match the parts.
 */
export function fillPage(
  file: string,
  page: string,
  parts: Readonly<Record<string, string>>,
): string {
  const expected = Object.keys(parts).join(", ");
  const found = [...page.matchAll(GENERATED)].map(([, , name]) => name).join(", ");
  if (found !== expected) {
    throw new Error(
      `${file}: expected the generated parts [${expected}], found [${found}]; restore the markers`,
    );
  }
  return page.replaceAll(
    GENERATED,
    (_, start: string, name: string, end: string) =>
      `${start}<!-- prettier-ignore-start -->\n\n${parts[name]}\n\n<!-- prettier-ignore-end -->\n${end}`,
  );
}
