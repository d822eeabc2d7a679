/** Draws the logs of a slide as one table with shared indexes. */
import type { StageMark } from "@raftarium/lessons";
import { entryAt, type ClusterNode } from "@raftarium/observer";
import { termInk, type Palette, type Pen, type Point, type Size } from "@raftarium/scene";
import { logColumnsOf, type LogColumn } from "../directed/log-columns.ts";
import { cellText, hasSnapshot, nodeStatus } from "../panels/log/log-model.ts";
import { isThirdPartyCluster, nodeName } from "../state/node-names.ts";
import { drawText, formatMark } from "./text.ts";

export interface SlideLogs {
  readonly nodes: readonly ClusterNode[];
  readonly marks: readonly StageMark[];
  readonly fromIndex: number;
}

const COLUMNS_MAX = 10;
const CELL_WIDTH_MAX = 210;
const NAME_WIDTH = 150;
const REMARK_WIDTH = 250;
/** A command shrinks to this width per character before it is truncated. */
const CHARACTER_WIDTH = 6.6;
const LABEL = { family: "sans", size: 14, weight: 450 } as const;

function drawCell(
  pen: Pen,
  node: ClusterNode,
  { from, to }: LogColumn,
  box: Point & Size,
  palette: Palette,
): void {
  const entry = from === to ? entryAt(node, from) : undefined;
  if (entry === undefined) {
    const text = hasSnapshot(node) && to <= node.snapshotIndex ? "snapshot" : "…";
    if (from <= node.lastIndex)
      drawText(pen, "omitted", text, box, { ...LABEL, anchor: "middle", fill: palette.muted });
    return;
  }
  const isCommitted = from <= node.commitIndex;
  const color = termInk(palette, entry.term);
  pen.rect("entry", box, box.width, box.height, {
    fill: color,
    stroke: color,
    ...(!isCommitted && { fillOpacity: 0.12, dash: [4, 3] }),
  });
  const fill = isCommitted ? palette.ground : palette.text;
  const term = String(entry.term);
  drawText(pen, "entry-term", term, { ...box, x: box.x + 5 }, { ...LABEL, weight: 700, fill });
  const indent = 14 + 9 * term.length;
  pen.rect("divider", { x: box.x + indent - 5, y: box.y + 3 }, 1, box.height - 6, { fill });
  const rest = { ...box, x: box.x + indent, width: box.width - indent - 3 };
  const command = cellText(entry, Math.floor(rest.width / CHARACTER_WIDTH));
  drawText(pen, "command", command, rest, { ...LABEL, family: "mono", fill });
}

/** Outlines a cell or a column that a lesson or a walkthrough points at. */
function drawFrame(pen: Pen, { x, y, width, height }: Point & Size, stroke: string): void {
  pen.rect("frame", { x: x - 2, y: y - 2 }, width + 4, height + 4, { stroke, strokeWidth: 1.5 });
}

/** Returns the text that a mark adds beside its node's row. */
function remarkOf(mark: StageMark): string {
  if (mark.kind !== "cell") return mark.kind === "node" ? formatMark(mark) : "";
  const text = mark.formerTerm === undefined ? mark.text : `was from term ${mark.formerTerm}`;
  return text && `entry ${mark.index}: ${text}`;
}

export function drawLogs(
  pen: Pen,
  { nodes, marks, fromIndex }: SlideLogs,
  area: Point & Size,
  palette: Palette,
): void {
  const marked = marks.flatMap((mark) => ("index" in mark ? mark.index : []));
  const columns = logColumnsOf(nodes, marked, fromIndex, COLUMNS_MAX);
  const room = area.width - NAME_WIDTH - (marks.some(remarkOf) ? REMARK_WIDTH : 0);
  const pitchX = Math.min(CELL_WIDTH_MAX, room / columns.length);
  const pitchY = area.height / (nodes.length + 1);
  const boxAt = (row: number, column: number): Point & Size => ({
    x: area.x + NAME_WIDTH + column * pitchX,
    y: area.y + row * pitchY,
    width: pitchX - 6,
    height: pitchY - 4,
  });
  const colorOf = (mark?: StageMark): string =>
    mark?.tone === "violation" ? palette.broken : palette.text;
  const drawName = (row: number, name: string, fill: string): void =>
    drawText(
      pen,
      "row-name",
      name,
      { ...boxAt(row, 0), x: area.x, width: NAME_WIDTH },
      { ...LABEL, fill },
    );
  drawName(0, "Log index", palette.muted);
  for (const [at, { from, to }] of columns.entries()) {
    const font = { ...LABEL, anchor: "middle", fill: palette.muted } as const;
    drawText(pen, "index", from === to ? String(from) : "…", boxAt(0, at), font);
    const mark = marks.findLast((each) => each.kind === "column" && each.index === from);
    if (mark) drawFrame(pen, { ...boxAt(0, at), height: area.height - 3 }, colorOf(mark));
  }
  for (const [position, node] of nodes.entries()) {
    const row = position + 1;
    const own = marks.filter((mark) => "nodeId" in mark && mark.nodeId === node.nodeId);
    const shown = [own.findLast(({ kind }) => kind === "node")];
    drawName(row, `Node ${nodeName(node.nodeId)}, ${nodeStatus(node)}`, palette.text);
    if (node.lastIndex === 0 && !node.program && !isThirdPartyCluster())
      drawText(pen, "omitted", "empty", boxAt(row, 0), { ...LABEL, fill: palette.muted });
    for (const [at, column] of columns.entries()) {
      drawCell(pen, node, column, boxAt(row, at), palette);
      const mark = own.findLast((each) => each.kind === "cell" && each.index === column.from);
      if (mark) drawFrame(pen, boxAt(row, at), colorOf(mark));
      shown.push(mark);
    }
    const remarks = shown.map((mark) => mark && remarkOf(mark)).filter(Boolean);
    const { x, ...box } = boxAt(row, columns.length);
    const rest = { ...box, x: x + 8, width: area.x + area.width - x };
    drawText(pen, "remark", remarks.join("; "), rest, { ...LABEL, fill: colorOf(shown[0]) });
  }
}
