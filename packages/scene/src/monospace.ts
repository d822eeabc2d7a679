/** Measures and shortens monospaced text, in which wide characters take more than one column. */

const ZERO_WIDTH = /[\p{Mn}\p{Cf}]/u;
const EMOJI = /[\p{Extended_Pictographic}\p{Emoji_Presentation}]/u;
/** Chinese, Japanese and Korean characters, with their punctuation and fullwidth forms. */
const EAST_ASIAN = /[\p{sc=Han}\p{sc=Hangul}\u3000-\u33ff\ufe30-\ufe6f\uff01-\uff60\uffe0-\uffe6]/u;
/** An emoji comes from another font, and is a little wider than two columns. */
const EMOJI_COLUMNS = 2.25;

function measureCharacter(character: string): number {
  if (character < "\u0300") return 1;
  if (ZERO_WIDTH.test(character)) return 0;
  if (EMOJI.test(character)) return EMOJI_COLUMNS;
  return EAST_ASIAN.test(character) ? 2 : 1;
}

export function countColumns(text: string): number {
  return Array.from(text).reduce((sum, character) => sum + measureCharacter(character), 0);
}

function takeColumns(characters: readonly string[], columnsMax: number): readonly string[] {
  let columns = 0;
  return characters.filter((character) => {
    columns += measureCharacter(character);
    return columns <= columnsMax;
  });
}

/** Truncates text in the middle, because keys such as `user-1` and `user-2` differ at the end. */
export function truncateMiddle(text: string, columnsMax: number): string {
  if (countColumns(text) <= columnsMax) return text;
  const characters = Array.from(text);
  const head = takeColumns(characters, Math.ceil((columnsMax - 1) / 2)).join("");
  const tail = takeColumns(characters.toReversed(), columnsMax - 1 - countColumns(head));
  return `${head}…${tail.toReversed().join("")}`;
}
