/** The space-time diagram. It is a separate entry point because few callers need it at startup. */
export * from "./segment.ts";
export { arrowAt, diagramOf, timeToX } from "./diagram.ts";
export { drawHighlightedArrow, drawDiagram, drawLetteredArrow } from "./draw-diagram.ts";
export type { ArrowMark, Diagram, TimeWindow } from "./types.ts";
