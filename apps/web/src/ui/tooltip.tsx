/** A multi-line tooltip, which Escape dismisses wherever the focus is. */
import { useEffect, useEffectEvent, useLayoutEffect, useRef } from "react";
import { createPortal } from "react-dom";
import { markLiterals } from "./literals.tsx";

interface TooltipProps {
  readonly id?: string;
  readonly className?: string;
  readonly lines: readonly string[];
  /**
   * Returns the tooltip's top-left corner in window pixels for a given size, or null to leave it
   * unpositioned.
   */
  readonly positionFor: (size: DOMRect) => { readonly left: number; readonly top: number } | null;
  readonly onClose: () => void;
}

/** Minimum distance between a tooltip and the edge of the window, in pixels. */
const MARGIN = 8;

export function Tooltip({ id, className = "", lines, positionFor, onClose }: TooltipProps) {
  const box = useRef<HTMLDivElement>(null);
  const close = useEffectEvent(onClose);
  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent): void => {
      if (event.key !== "Escape") return;
      // The key must not also close the panel below the tooltip.
      event.preventDefault();
      close();
    };
    addEventListener("keydown", onKeyDown, true);
    return () => removeEventListener("keydown", onKeyDown, true);
  }, []);
  useLayoutEffect(() => {
    // The top layer puts the tooltip above other popovers.
    box.current?.togglePopover(true);
    const size = box.current?.getBoundingClientRect();
    const position = size === undefined ? null : positionFor(size);
    if (box.current === null || size === undefined || position === null) return;
    const left = Math.min(position.left, innerWidth - size.width - MARGIN);
    box.current.style.left = `${Math.max(MARGIN, left)}px`;
    box.current.style.top = `${Math.max(MARGIN, position.top)}px`;
  });
  // Render in a portal, because the parent panel would clip the tooltip.
  return createPortal(
    <div ref={box} className={`tip ${className}`} id={id} role="tooltip" popover="manual">
      {lines.map((line) => (
        <p key={line}>{markLiterals(line)}</p>
      ))}
    </div>,
    document.querySelector("main") ?? document.body,
  );
}
