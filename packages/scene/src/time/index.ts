/** The space-time diagram. It is a separate entry point because few callers need it at startup. */
export * from "./segment.ts";
export { arrowAt, diagramOf, xOf } from "./diagram.ts";
export { drawHighlightedArrow, drawDiagram, drawLettered } from "./draw-diagram.ts";
export type { ArrowMark, Diagram, TimeWindow } from "./types.ts";
