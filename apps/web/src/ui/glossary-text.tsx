/** Text in which glossary terms show their definition on hover, keyboard focus or tap. */
import { useEffect, useId, useRef, useState } from "react";
import { splitByGlossary, type GlossaryEntry } from "./glossary.ts";
import { markLiterals } from "./literals.tsx";
import { Tooltip } from "./tooltip.tsx";

interface TermProps {
  readonly definition: GlossaryEntry;
  readonly isTabStop: boolean;
  readonly children: string;
}

/** How long a tooltip stays after the pointer leaves, so that the pointer can move onto it. */
const LINGER_MS = 150;
const GAP = 6;

function Term({ definition: { term, meaning, source }, isTabStop, children }: TermProps) {
  const id = useId();
  const element = useRef<HTMLElement>(null);
  const closing = useRef<ReturnType<typeof setTimeout>>(undefined);
  const [isOpen, setOpen] = useState(false);
  useEffect(() => {
    if (!isOpen) return undefined;
    const closeOutside = ({ target }: Event) =>
      !element.current?.contains(target as Node) && setOpen(false);
    addEventListener("pointerdown", closeOutside, true);
    return () => removeEventListener("pointerdown", closeOutside, true);
  }, [isOpen]);
  const open = () => {
    clearTimeout(closing.current);
    setOpen(true);
  };
  const positionFor = ({ height }: DOMRect) => {
    const box = element.current?.getBoundingClientRect();
    if (box === undefined) return null;
    const fitsBelow = box.bottom + height + 2 * GAP < innerHeight;
    return { left: box.left, top: fitsBelow ? box.bottom + GAP : box.top - height - GAP };
  };
  return (
    <dfn
      ref={element}
      className="glossary-term"
      tabIndex={isTabStop ? 0 : -1}
      aria-describedby={isOpen ? id : undefined}
      onFocus={open}
      onBlur={() => setOpen(false)}
      // Open on move instead of on enter, so that text that appears under a resting pointer does
      // not open a tooltip over a button.
      onPointerMove={open}
      onPointerLeave={({ pointerType }) => {
        // A touch fires this event as soon as the finger lifts, so ignore it. A tap elsewhere
        // closes the tooltip instead.
        if (pointerType !== "touch") closing.current = setTimeout(() => setOpen(false), LINGER_MS);
      }}
    >
      {markLiterals(children)}
      {isOpen ? (
        <Tooltip
          id={id}
          className="definition"
          lines={[term, meaning, source]}
          positionFor={positionFor}
          onClose={() => setOpen(false)}
        />
      ) : null}
    </dfn>
  );
}

interface GlossaryTextProps {
  readonly children: string;
  /** Pass false in long lists, whose many terms would slow down keyboard navigation. */
  readonly isTabStop?: boolean;
}

export function GlossaryText({ children, isTabStop = true }: GlossaryTextProps) {
  return splitByGlossary(children).map(([part, definition], at) =>
    definition === undefined ? (
      markLiterals(part)
    ) : (
      <Term key={at} definition={definition} isTabStop={isTabStop}>
        {part}
      </Term>
    ),
  );
}
