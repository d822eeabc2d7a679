/** A hook for the drag gesture that cuts every link that the pointer crosses. */
import type { LinkMark, Point } from "@raftarium/scene";
import { pairs, sum } from "d3";
import { pointerPositionIn } from "./measure.ts";
import { useRef, useState, type PointerEvent, type RefObject } from "react";

/** Minimum length in pixels of a drag that cuts links. A shorter drag counts as a click. */
const STROKE_MIN = 8;

function side(a: Point, b: Point, point: Point): number {
  return Math.sign((b.x - a.x) * (point.y - a.y) - (b.y - a.y) * (point.x - a.x));
}

function crosses(a: Point, b: Point, c: Point, d: Point): boolean {
  return side(a, b, c) !== side(a, b, d) && side(c, d, a) !== side(c, d, b);
}

export function useDragToCutLinks(
  stage: RefObject<HTMLElement | null>,
  links: readonly LinkMark[],
  onCut: (crossed: readonly LinkMark[]) => void,
) {
  const points = useRef<Point[] | null>(null);
  const finished = useRef(false);
  const [stroke, setStroke] = useState("");

  const pointOf = (event: PointerEvent): Point =>
    stage.current === null ? { x: 0, y: 0 } : pointerPositionIn(stage.current, event.nativeEvent);
  const end = () => {
    points.current = null;
    setStroke("");
  };
  return {
    /**
     * The line that the user is dragging to cut links, as an SVG path, or an empty string if there
     * is none.
     */
    stroke,
    /**
     * Returns true if the next click event is the end of a link-cutting drag and should be ignored.
     */
    wasStroke: () => finished.current,
    handlers: {
      onPointerDown(event: PointerEvent) {
        finished.current = false;
        // Ignore touch input, because dragging a finger scrolls the page. Touch users cut a link
        // through the link's popover.
        if (event.button !== 0 || event.pointerType === "touch") return;
        if (event.target instanceof HTMLButtonElement) return;
        // The drag may end outside the stage. Capturing on the target keeps a link clickable.
        (event.target as Element).setPointerCapture(event.pointerId);
        points.current = [pointOf(event)];
      },
      onPointerMove(event: PointerEvent) {
        const path = points.current;
        const last = path?.at(-1);
        if (path === null || last === undefined) return;
        // The capture is lost if its element is removed, and then the release may go unnoticed.
        if (event.buttons === 0) return end();
        const at = pointOf(event);
        if (Math.hypot(at.x - last.x, at.y - last.y) < 4) return;
        path.push(at);
        setStroke(`M${path.map((point) => `${point.x},${point.y}`).join("L")}`);
      },
      onPointerUp(event: PointerEvent) {
        const path = points.current;
        const first = path?.[0];
        end();
        if (path === null || first === undefined) return;
        path.push(pointOf(event));
        const parts = pairs(path);
        if (sum(parts, ([a, b]) => Math.hypot(b.x - a.x, b.y - a.y)) < STROKE_MIN) return;
        finished.current = true;
        const crossed = links.filter(({ from, to }) =>
          parts.some(([a, b]) => crosses(a, b, from, to)),
        );
        if (crossed.length > 0) onCut(crossed);
      },
      onPointerCancel: end,
    },
  };
}
