/**
 * Measures sizes and pointer positions in an element's own coordinates, compensating for the CSS
 * zoom of lecture mode.
 */
import type { Point, Size } from "@raftarium/scene";
import { useLayoutEffect, useState, type RefObject } from "react";

/** Returns the ratio of an element's rendered size to its layout size. */
export function renderedScaleOf(element: HTMLElement): number {
  const { width } = element.getBoundingClientRect();
  return width === 0 ? 1 : width / element.offsetWidth;
}

export function pointerPositionIn(element: HTMLElement, { clientX, clientY }: MouseEvent): Point {
  const { left, top } = element.getBoundingClientRect();
  const scale = renderedScaleOf(element);
  return { x: (clientX - left) / scale, y: (clientY - top) / scale };
}

export function useSize(element: RefObject<HTMLElement | null>): Size {
  const [size, setSize] = useState<Size>({ width: 0, height: 0 });
  useLayoutEffect(() => {
    const observed = element.current;
    if (observed === null) return;
    const measure = () => {
      const { width, height } = observed.getBoundingClientRect();
      const scale = renderedScaleOf(observed);
      setSize({ width: width / scale, height: height / scale });
    };
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(observed);
    return () => observer.disconnect();
  }, [element]);
  return size;
}
