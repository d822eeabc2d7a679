/**
 * The read-only cluster drawing for the `see` command. It shows the nodes, and the messages that a
 * finding's explanation refers to.
 */
import { nodeById } from "@raftarium/observer";
import { laneOf, pointAt, withCaptions, type Layout } from "@raftarium/scene";
import { formatNodeStatus } from "@raftarium/narration";
import { useRef, useState } from "react";
import { messageAnnotationsStore } from "../panels/time/annotations.ts";
import { StageSvgLayer } from "../stage/drawing.tsx";
import { usePalette } from "../stage/scene-mark.tsx";
import { useSize } from "../stage/measure.ts";
import { useOutcomes } from "../stage/outcomes.tsx";
import { usePainter } from "../stage/stage.tsx";
import { createStageComputer, useStage } from "../stage/use-stage.ts";
import { nodeName, withCustomNodeNames } from "../state/node-names.ts";
import { uiStore } from "../state/ui.ts";
import { useSelector, useStore, useTimeline } from "../state/hooks.ts";
import { useOutput } from "./context.ts";
import { messageLabel } from "./format.ts";

/**
 * Draws an arrow for each message that is labeled with a letter. If several such messages have the
 * same sender and receiver, only the last is drawn.
 */
function LetteredArrows({ layout }: { readonly layout: Layout }) {
  const [{ opened }] = useOutput();
  const letters = useStore(messageAnnotationsStore)?.letters;
  if (opened === null || letters === undefined) return null;
  const arrows = new Map<string, React.ReactNode>();
  for (const [key, letter] of letters) {
    const message = opened.messages.get(key);
    const lane = message && laneOf(layout, message.source, message.target);
    if (message === undefined || lane === null || lane === undefined) continue;
    const { from, to } = lane;
    const isFlat = Math.abs(to.y - from.y) < Math.abs(to.x - from.x) / 4;
    const at = pointAt(lane, isFlat ? 0.15 : 0.2);
    const isDown = to.y > from.y;
    // Put the label beside a steep arrow, or above or below a flat one, on the side away from the
    // arrow in the opposite direction.
    const [x, y] = isFlat
      ? [0, to.x < from.x ? 15 : -8]
      : [isDown ? 9 : -9, to.x > from.x ? -6 : 14];
    const anchor = isFlat ? "middle" : isDown ? "start" : "end";
    arrows.set(
      `${message.source} ${message.target}`,
      <g key={key}>
        <line x1={from.x} y1={from.y} x2={to.x} y2={to.y} markerEnd="url(#letter-head)" />
        <text x={at.x + x} y={at.y + y} textAnchor={anchor}>
          <tspan className="letter">{letter}</tspan> {messageLabel(message)}
        </text>
      </g>,
    );
  }
  const { width, height } = layout.size;
  return (
    <svg className="letters" viewBox={`0 0 ${width} ${height}`} aria-hidden="true">
      <marker id="letter-head" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="7" orient="auto">
        <path d="M1 1l6 3l-6 3" />
      </marker>
      {[...arrows.values()]}
    </svg>
  );
}

function NodeButton({
  nodeId,
  box,
}: {
  readonly nodeId: number;
  readonly box: React.CSSProperties;
}) {
  const label = useTimeline(({ view }) => {
    const node = nodeById(view, nodeId);
    return node === undefined ? "" : `${formatNodeStatus(node)}, term ${node.term}`;
  });
  const selected = useSelector(uiStore, ({ selectedNodeId }) => selectedNodeId === nodeId);
  return (
    <button
      type="button"
      className="node-button"
      style={box}
      aria-label={`Node ${nodeName(nodeId)}, ${label}`}
      aria-pressed={selected}
      title={selected ? "Show what all nodes did" : "Show only what it did and printed"}
      onClick={() => uiStore.change({ selectedNodeId: selected ? null : nodeId })}
    />
  );
}

const noop = (): void => {};

export function OutputStage() {
  const element = useRef<HTMLDivElement>(null);
  const canvas = useRef<HTMLCanvasElement>(null);
  const size = useSize(element);
  const palette = usePalette();
  const selected = useSelector(uiStore, ({ selectedNodeId }) => selectedNodeId);
  const [stageFor] = useState(createStageComputer);
  const stage = useStage(stageFor, size);
  const marks = withCustomNodeNames(withCaptions(stage, useOutcomes()));
  usePainter(canvas, stageFor, size, marks.nodes, palette);
  return (
    <div ref={element} className="stage">
      {marks.nodes.map(({ nodeId, x, y, timerRadius: radius }) => (
        <NodeButton
          key={nodeId}
          nodeId={nodeId}
          box={{ left: x - radius, top: y - radius, width: 2 * radius, height: 2 * radius }}
        />
      ))}
      <StageSvgLayer
        marks={marks}
        palette={palette}
        selectedNodeId={selected}
        stroke=""
        onOpenLink={noop}
      />
      <canvas ref={canvas} aria-hidden="true" />
      <LetteredArrows layout={stage.layout} />
    </div>
  );
}
