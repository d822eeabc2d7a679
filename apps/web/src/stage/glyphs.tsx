/** Small, uncolored icons of the message shapes, for the legend and the help dialog. */
import { drawMessageShape, shapeOf } from "@raftarium/scene";
import { BLANK_SUMMARY, type MessageKind } from "@raftarium/observer";
import { GlossaryText } from "../ui/glossary-text.tsx";
import { drawToElements, usePalette } from "./scene-mark.tsx";

interface GlyphProps {
  readonly kind: MessageKind;
  readonly reply?: boolean;
  readonly entries?: number;
}

const PLACEMENT = { x: 0, y: 0, scale: 1 };

export function Glyph({ kind, reply = false, entries = 0 }: GlyphProps) {
  const { muted, ground } = usePalette();
  const shape = shapeOf({ ...BLANK_SUMMARY, kind, reply, entryCount: entries });
  return (
    <svg width="20" height="16" viewBox="-10 -8 20 16" aria-hidden="true">
      {drawToElements((pen) => drawMessageShape(pen, shape, muted, ground, PLACEMENT))}
    </svg>
  );
}

function StageGlyph({ name }: { readonly name: "timer" | "client" }) {
  const { muted } = usePalette();
  const style = { stroke: muted, strokeWidth: 2, round: true };
  return (
    <svg width="20" height="16" viewBox="-10 -8 20 16" aria-hidden="true">
      {name === "timer" ? (
        drawToElements((pen) => pen.arc("timer-glyph", PLACEMENT, 6.5, 0.72, style))
      ) : (
        <path d="M-10,0H0V-3.5H6L9,0L6,3.5H0V0Z" fill={muted} stroke={muted} />
      )}
    </svg>
  );
}

export type GlyphMeaning = readonly [GlyphProps | "timer" | "client", meaning: string];

interface GlyphsProps {
  readonly of: readonly GlyphMeaning[];
  /** Pass false to omit the glossary's tooltips. */
  readonly isDefined?: boolean;
}

export function MessageGlyphList({ of, isDefined = true }: GlyphsProps) {
  return (
    <ul>
      {of.map(([glyph, meaning]) => (
        <li key={meaning}>
          {typeof glyph === "string" ? <StageGlyph name={glyph} /> : <Glyph {...glyph} />}
          <span>{isDefined ? <GlossaryText>{meaning}</GlossaryText> : meaning}</span>
        </li>
      ))}
    </ul>
  );
}
