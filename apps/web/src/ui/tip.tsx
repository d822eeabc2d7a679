/** A few lines beside what a person points at. */
import { useLayoutEffect, useRef } from "react";
import { createPortal } from "react-dom";

interface TipProps {
  readonly id?: string;
  readonly lines: readonly string[];
  /** Where its corner belongs, pixels of the window, if it is so large; null: nowhere. */
  readonly placeFor: (size: DOMRect) => { readonly left: number; readonly top: number } | null;
}

/** Between a tip and the edge of the window at least. */
const MARGIN = 8;

export function Tip({ id, lines, placeFor }: TipProps) {
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const size = box.current?.getBoundingClientRect();
    const place = size === undefined ? null : placeFor(size);
    if (box.current === null || size === undefined || place === null) return;
    const left = Math.min(place.left, innerWidth - size.width - MARGIN);
    box.current.style.left = `${Math.max(MARGIN, left)}px`;
    box.current.style.top = `${Math.max(MARGIN, place.top)}px`;
  });
  // Outside of its panel, which would cut off what is larger than itself.
  return createPortal(
    <div ref={box} className="tip" id={id} role="tooltip">
      {lines.map((line) => (
        <p key={line}>{line}</p>
      ))}
    </div>,
    document.querySelector("main") ?? document.body,
  );
}
