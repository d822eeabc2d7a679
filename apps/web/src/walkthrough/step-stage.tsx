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

/** The number of entries that the logs show before the first one that any step involves. */
const CONTEXT_ENTRIES = 2;

const TIMEOUT_RULES = new Set<WalkthroughStep["rule"]>(["start-election", "pre-vote"]);
const SENDING_RULES = new Set([...TIMEOUT_RULES, "leader-append", "read-index", "confirm-reads"]);

interface HopProps extends Partial<StepMessage> {
  readonly stage: scene.Stage;
  readonly source: number;
  readonly target: number;
  /** True if the message arrives only in the next step. */
  readonly isLeaving?: true;
}

/** Moves a message to its receiver, or to where it was lost. A client's request has no `message`. */
function Hop({ stage, source, target, message, isLost, isLeaving }: HopProps) {
  const palette = usePalette();
  const lane = scene.laneOf(stage.layout, source, target);
  if (lane === null) return null;
  const { from } = lane;
  const end = scene.pointAt(
    lane,
    isLost ? (stage.stops.get(linkKey(source, target)) ?? 0.5) : isLeaving ? 0.4 : 1,
  );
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

type Route = Omit<HopProps, "stage">;

/** Returns the messages that arrive in a step, or else those with which its nodes cause the next. */
function routesOf({ decisions }: WalkthroughStep, next?: WalkthroughStep): readonly Route[] {
  const arriving = decisions.flatMap<Route>(({ relayed, messages = [] }) => relayed ?? messages);
  if (arriving.length > 0) return arriving;
  const senders = decisions.filter(({ rule }) => SENDING_RULES.has(rule));
  return (next?.decisions.flatMap(({ messages = [] }) => messages) ?? [])
    .filter(
      ({ source, message }) => !message.reply && senders.some(({ nodeId }) => nodeId === source),
    )
    .map(({ source, target, message }) => ({ source, target, message, isLeaving: true }));
}

interface RingProps {
  readonly step: WalkthroughStep;
  readonly routes: readonly Route[];
}

function Ring({ step, routes }: RingProps) {
  const element = useRef<HTMLDivElement>(null);
  const { width, height } = useSize(element);
  // On a phone, captions would leave no room for the messages, and the sentence says the same.
  const isUnlabeled = width < 520 && height < 60 * step.view.nodes.length;
  const size = { width, height, isUnlabeled };
  const palette = usePalette();
  const { decisions, comparisons } = step;
  const { nodes, links, timeUs } = step.view;
  const view = { ...EMPTY_VIEW, nodes, links, timeUs };
  const stage = scene.withCaptions(scene.stageOf(view, size), decisions);
  const motion = scene.motionOf(view, timeUs, stage, { expectedFlightUs: 0, marksMax: 0 });
  const involved = new Set([
    ...decisions.map(({ nodeId }) => nodeId),
    ...routes.flatMap(({ source, target, isLeaving }) => (isLeaving ? [] : [source, target])),
    ...comparisons.flatMap(({ left, right }) => [...left.nodeIds, ...right.nodeIds]),
  ]);
  const description = decisions.map(({ nodeId, mark }) => `node ${nodeId}: ${mark.wordings[0]}`);
  return (
    <div ref={element} className={isUnlabeled ? "step-ring unlabeled" : "step-ring"}>
      <svg role="img" aria-label={`The cluster; ${description.join("; ")}`}>
        {stage.walls.map((mark) => (
          <SceneMark key={mark.key} mark={mark} palette={palette} draw={scene.drawWall} />
        ))}
        <g key={step.sentence + step.view.version}>
          {routes.map((hop) => (
            <Hop key={linkKey(hop.source, hop.target)} {...hop} stage={stage} />
          ))}
        </g>
        {stage.nodes.map((mark) => (
          <g key={mark.nodeId} className={involved.has(mark.nodeId) ? "node" : "node receded"}>
            <SceneMark mark={mark} palette={palette} draw={scene.drawNode} />
          </g>
        ))}
        {TIMEOUT_RULES.has(step.rule) &&
          drawToElements((pen) => scene.drawMotion(pen, { timeUs, stage, motion }, palette, false))}
      </svg>
    </div>
  );
}

const entriesOf = ({ decisions }: WalkthroughStep) =>
  decisions.flatMap((each) => each.entries ?? []).filter(({ index }) => index > 0);

interface StepStageProps {
  readonly steps: readonly WalkthroughStep[];
  readonly position: number;
}

export function StepStage({ steps, position }: StepStageProps) {
  const step = steps[position]!;
  const { decisions, view } = step;
  const messages = decisions.flatMap((each) => each.messages ?? []);
  const marks = entriesOf(step).map((entry): StageMark => ({
    ...entry,
    kind: "cell",
    text: "",
    tone: "yes",
  }));
  const lastIndex = Math.max(...view.nodes.map((node) => node.lastIndex));
  const firstIndex = Math.min(lastIndex, ...steps.flatMap(entriesOf).map(({ index }) => index));
  return (
    <div className="scene" data-shows="both">
      <Ring step={step} routes={routesOf(step, steps[position + 1])} />
      <MessageFields messages={messages} />
      <LargeLog
        nodes={view.nodes}
        marks={marks}
        keyNote="Pale: not part of this step."
        fromIndex={Math.max(1, firstIndex - CONTEXT_ENTRIES)}
      />
    </div>
  );
}
