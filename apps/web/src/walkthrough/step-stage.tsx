/** Draws one step: its nodes, messages and log entries stand out, and the others recede. */
import type { StageMark } from "@raftarium/lessons";
import type { StepMessage, WalkthroughStep } from "@raftarium/lessons/walkthrough";
import { EMPTY_VIEW, linkKey, nodeById, type MessageKind } from "@raftarium/observer";
import * as scene from "@raftarium/scene";
import { useRef, type CSSProperties } from "react";
import { LargeLog } from "../directed/large-log.tsx";
import { useSize } from "../stage/measure.ts";
import { drawToElements, SceneMark, usePalette } from "../stage/scene-mark.tsx";
import { isJsonEqual } from "../state/hooks.ts";
import { MessageFields } from "./message-fields.tsx";

/** The number of entries that the logs show before the first one that any step involves. */
const CONTEXT_ENTRIES = 2;

const TIMEOUT_RULES = new Set<WalkthroughStep["rule"]>(["start-election", "pre-vote"]);
/** The request that a node sends when it applies a rule. */
const SENT_KINDS: Readonly<Record<string, MessageKind>> = {
  "pre-vote": "pre-vote",
  "start-election": "vote",
  "leader-append": "append",
  "read-index": "read-index",
  "confirm-reads": "heartbeat",
};

interface HopProps extends Partial<StepMessage> {
  readonly stage: scene.Stage;
  readonly source: number;
  readonly target: number;
  /** True if the message arrives only in a later step. */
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
    isLost ? (stage.stops.get(linkKey(source, target)) ?? 0.5) : isLeaving ? 0.25 : 1,
  );
  const angle = scene.angleAt(lane, 1);
  const color = message === undefined ? palette.text : scene.termColor(palette, message.term);
  const stroke = { stroke: color, strokeWidth: 2, round: true };
  const behindTip = Math.min(22, Math.hypot(end.x - from.x, end.y - from.y));
  const at = { x: end.x - behindTip * Math.cos(angle), y: end.y - behindTip * Math.sin(angle) };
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
          const placement = {
            ...at,
            scale: Math.max(0.7, stage.layout.scale * 1.2),
            angle: message.kind.endsWith("vote") ? 0 : angle,
          };
          scene.drawMessageShape(pen, scene.shapeOf(message), color, palette.ground, placement);
        })}
      </g>
    </g>
  );
}

type Route = Omit<HopProps, "stage">;

/** Returns the messages that arrive in a step, or else those with which its nodes cause later ones. */
function routesOf(
  { decisions, view }: WalkthroughStep,
  later: readonly WalkthroughStep[],
): readonly Route[] {
  const arriving = decisions.flatMap<Route>(({ relayed, messages = [] }) => relayed ?? messages);
  if (arriving.length > 0) return arriving;
  const following = later.flatMap((step) => step.decisions);
  return decisions.flatMap(({ nodeId, rule }) => {
    const requests = following
      .flatMap(({ messages = [] }) => messages)
      .filter(({ source, message }) => source === nodeId && !message.reply);
    const first = requests[0]?.message;
    // The walkthrough may omit the messages of this decision, and have only those of a later one.
    if (first === undefined || first.kind !== SENT_KINDS[rule!]) return [];
    // A PreVote request carries the next term.
    if (first.term > nodeById(view, nodeId)!.term + (rule === "pre-vote" ? 1 : 0)) return [];
    const broadcast = requests.filter(({ message }) => isJsonEqual(message, first));
    return [...new Set(broadcast.map(({ target }) => target))].map((target): Route => ({
      source: nodeId,
      target,
      message: first,
      isLeaving: true,
    }));
  });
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
      <Ring step={step} routes={routesOf(step, steps.slice(position + 1))} />
      {messages.length > 0 ? (
        <MessageFields messages={messages} />
      ) : (
        <p className="message-fields muted">
          {TIMEOUT_RULES.has(step.rule)
            ? "The arc around a node is the time left on its election timer."
            : ""}
        </p>
      )}
      <LargeLog
        nodes={view.nodes}
        marks={marks}
        keyNote="Pale: not part of this step."
        fromIndex={Math.max(1, firstIndex - CONTEXT_ENTRIES)}
      />
    </div>
  );
}
