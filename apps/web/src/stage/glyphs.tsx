/** Small, uncoloured icons of the message shapes, for the legend and the help dialog. */
import { drawShape, shapeOf } from "@raftarium/scene";
import { BLANK_SUMMARY, type MessageKind } from "@raftarium/observer";
import { drawToElements, usePalette } from "./scene-mark.tsx";

interface GlyphProps {
  readonly kind: MessageKind;
  readonly reply?: boolean;
  readonly entries?: number;
}

/** Icons are slightly larger than the message shapes in the cluster drawing. */
const PLACEMENT = { x: 0, y: 0, scale: 1.13 };

function Glyph({ kind, reply = false, entries = 0 }: GlyphProps) {
  const { muted, ground } = usePalette();
  const shape = shapeOf({ ...BLANK_SUMMARY, kind, reply, entryCount: entries });
  return (
    <svg width="20" height="16" viewBox="-10 -8 20 16" aria-hidden="true">
      {drawToElements((pen) => drawShape(pen, shape, muted, ground, PLACEMENT))}
    </svg>
  );
}

export type GlyphMeaning = readonly [GlyphProps, meaning: string];

export function Glyphs({ of }: { readonly of: readonly GlyphMeaning[] }) {
  return (
    <ul>
      {of.map(([glyph, meaning]) => (
        <li key={meaning}>
          <Glyph {...glyph} /> {meaning}
        </li>
      ))}
    </ul>
  );
}
