/** Fits a command into the single line that a cell of a walkthrough's logs has. */
import { sanitizeForDisplay, stripBidiIsolates } from "@raftarium/bytes";
import type { EntryView } from "@raftarium/observer";
import { countColumns, truncateMiddle } from "@raftarium/scene";
import { useRef } from "react";
import { cellText } from "../panels/log/log-model.ts";
import { useSize } from "../stage/measure.ts";

/** The width of a monospaced character, as a fraction of the font size. */
const CHARACTER_WIDTH = 0.61;
/** A command shrinks to this font size before it is truncated. */
const FONT_SIZE_MIN = 9.5;
/** With fewer characters than this, a put that does not fit shows only its value. */
const KEYED_LENGTH_MIN = 14;

function shorten(entry: EntryView, lengthMax: number): string {
  const { conditional, writes: [write] = [] } = entry.intent ?? {};
  const fits = countColumns(cellText(entry, Infinity)) <= lengthMax;
  const showsValueOnly = !fits && lengthMax < KEYED_LENGTH_MIN && conditional === false;
  const text = (showsValueOnly && write?.value) || cellText(entry, lengthMax);
  return sanitizeForDisplay(truncateMiddle(stripBidiIsolates(text), lengthMax));
}

export function OneLineCommand({ entry }: { readonly entry: EntryView }) {
  const element = useRef<HTMLElement>(null);
  const lengthAtOnePixel = useSize(element).width / CHARACTER_WIDTH;
  const text = shorten(entry, Math.floor(lengthAtOnePixel / FONT_SIZE_MIN));
  return (
    <small ref={element} className="one-line">
      <samp style={{ fontSize: `min(1em, ${lengthAtOnePixel / countColumns(text)}px)` }}>
        {text}
      </samp>
    </small>
  );
}
