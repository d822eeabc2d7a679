/** Draws one step: its nodes, messages and log entries stand out, and the others recede. */
import type { StageMark } from "@raftarium/lessons";
import type { StepMessage, WalkthroughStep } from "@raftarium/lessons/walkthrough";
import { EMPTY_VIEW, linkKey } from "@raftarium/observer";
import * as scene from "@raftarium/scene";
import { useRef, type CSSProperties } from "react";
import { LargeLog } from "../directed/large-log.tsx";
import { useSize } from "../stage/measure.ts";
import { drawToElements, SceneMark, usePalette } from "../stage/scene-mark.tsx";
import { MessageFields } from "./message-fields.tsx";

/** The number of entries that the logs show before the first one that a step involves. */
const CONTEXT_ENTRIES = 3;

interface HopProps extends Partial<StepMessage> {
  readonly stage: scene.Stage;
  readonly source: number;
  readonly target: number;
}

/** Moves a message to its receiver, or to where it was lost. A client's request has no `message`. */
function Hop({ stage, source, target, message, isLost }: HopProps) {
  const palette = usePalette();
  const lane = scene.laneOf(stage.layout, source, target);
  if (lane === null) return null;
  const { from } = lane;
  const end = scene.pointAt(lane, isLost ? (stage.stops.get(linkKey(source, target)) ?? 0.5) : 1);
  const angle = scene.angleAt(lane, 1);
  const color = message === undefined ? palette.text : scene.termColor(palette, message.term);
  const stroke = { stroke: color, strokeWidth: 2, round: true };
  const at = { x: end.x - 22 * Math.cos(angle), y: end.y - 22 * Math.sin(angle) };
  const start = { "--start": `${from.x - at.x}px ${from.y - at.y}px` } as CSSProperties;
  return (
    <g>
      {drawToElements((pen) => {
        pen.line("hop", from, end, { ...stroke, ...(isLost && { dash: [4, 5] }) });
        const tip = isLost ? "M-6,-6L6,6M6,-6L-6,6" : "M-8,-5L0,0L-8,5";
        pen.path("tip", tip, stroke, { ...end, angle: isLost ? 0 : angle });
      })}
      <g className="in-transit" style={start}>
        {drawToElements((pen) => {
          if (message === undefined) return pen.circle("request", at, 6, { fill: color });
          const placement = { ...at, angle: message.kind.endsWith("vote") ? 0 : angle };
          scene.drawMessageShape(pen, scene.shapeOf(message), color, palette.ground, placement);
        })}
      </g>
    </g>
  );
}

interface StepProps {
  readonly step: WalkthroughStep;
}

function Ring({ step, involved }: StepProps & { readonly involved: ReadonlySet<number> }) {
  const element = useRef<HTMLDivElement>(null);
  const { width, height } = useSize(element);
  // On a phone, captions would leave no room for the messages, and the sentence says the same.
  const isUnlabeled = width < 520 && height < 60 * step.view.nodes.length;
  const size = { width, height, isUnlabeled };
  const palette = usePalette();
  const {
    decisions,
    view: { nodes, links },
  } = step;
  const stage = scene.withCaptions(scene.stageOf({ ...EMPTY_VIEW, nodes, links }, size), decisions);
  const hops = decisions.flatMap<Omit<HopProps, "stage">>(
    ({ nodeId, forwardedTo, messages = [] }) =>
      forwardedTo === undefined ? messages : { source: nodeId, target: forwardedTo },
  );
  const description = decisions.map(({ nodeId, mark }) => `node ${nodeId}: ${mark.wordings[0]}`);
  return (
    <div ref={element} className={isUnlabeled ? "step-ring unlabeled" : "step-ring"}>
      <svg role="img" aria-label={`The cluster; ${description.join("; ")}`}>
        {stage.walls.map((mark) => (
          <SceneMark key={mark.key} mark={mark} palette={palette} draw={scene.drawWall} />
        ))}
        <g key={step.sentence + step.view.version}>
          {hops.map((hop) => (
            <Hop key={linkKey(hop.source, hop.target)} {...hop} stage={stage} />
          ))}
        </g>
        {stage.nodes.map((mark) => (
          <g key={mark.nodeId} className={involved.has(mark.nodeId) ? "node" : "node receded"}>
            <SceneMark mark={mark} palette={palette} draw={scene.drawLabelBackdrop} />
            <SceneMark mark={mark} palette={palette} draw={scene.drawNode} />
          </g>
        ))}
      </svg>
    </div>
  );
}

export function StepStage({ step }: StepProps) {
  const { decisions, comparisons, view } = step;
  const messages = decisions.flatMap((each) => each.messages ?? []);
  const involved = new Set([
    ...decisions.flatMap(({ nodeId, forwardedTo = nodeId }) => [nodeId, forwardedTo]),
    ...messages.map(({ source }) => source),
    ...comparisons.flatMap(({ left, right }) => [...left.nodeIds, ...right.nodeIds]),
  ]);
  const entries = decisions.flatMap((each) => each.entries ?? []).filter(({ index }) => index > 0);
  const marks = entries.map((entry): StageMark => ({
    ...entry,
    kind: "cell",
    text: "",
    tone: "yes",
  }));
  const lastIndex = Math.max(...view.nodes.map((node) => node.lastIndex));
  const firstIndex = Math.min(lastIndex, ...entries.map(({ index }) => index));
  return (
    <div className="scene" data-shows="both">
      <Ring step={step} involved={involved} />
      <MessageFields messages={messages} />
      <LargeLog
        nodes={view.nodes}
        marks={marks}
        fromIndex={Math.max(1, firstIndex - CONTEXT_ENTRIES)}
      />
    </div>
  );
}
