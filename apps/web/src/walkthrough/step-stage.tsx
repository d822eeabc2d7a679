/** Draws one step: its nodes, messages and log entries stand out, and the others recede. */
import type { StageMark } from "@raftarium/lessons";
import type { StepMessage, WalkthroughStep } from "@raftarium/lessons/walkthrough";
import { nodeLabel } from "@raftarium/narration";
import {
  EMPTY_VIEW,
  linkKey,
  nodeById,
  type ClusterNode,
  type MessageKind,
} from "@raftarium/observer";
import * as scene from "@raftarium/scene";
import { useRef, type CSSProperties } from "react";
import { LargeLog } from "../directed/large-log.tsx";
import { useSize } from "../stage/measure.ts";
import { drawToElements, SceneMark, usePalette } from "../stage/scene-mark.tsx";
import { isJsonEqual } from "../state/hooks.ts";
import { MessageFields } from "./message-fields.tsx";
import { NodeState } from "./node-state.tsx";

/** The number of entries that the logs show before the first one that any step involves. */
const CONTEXT_ENTRIES = 2;

const TIMEOUT_RULES = new Set<WalkthroughStep["rule"]>(["start-election", "pre-vote"]);
/** The request that a node sends when it applies a rule. */
const SENT_KINDS: Readonly<Record<string, MessageKind>> = {
  "pre-vote": "pre-vote",
  "start-election": "vote",
  "leader-append": "append",
  "no-op": "append",
  "read-index": "read-index",
  "confirm-reads": "heartbeat",
};

interface HopProps extends Partial<StepMessage> {
  readonly stage: scene.Stage;
  readonly source: number;
  readonly target: number;
  /** True if the message arrives only in a later step. */
  readonly isLeaving?: true;
  /** True if the step also shows the reply, which then stands out. */
  readonly isAnswered?: boolean;
}

/** Moves a message to its receiver, or to where it was lost. A client's request has no `message`. */
function Hop({ stage, source, target, message, isLost, isLeaving, isAnswered }: HopProps) {
  const palette = usePalette();
  const lane = scene.laneOf(stage.layout, source, target);
  if (lane === null) return null;
  const { from } = lane;
  const wall = stage.stops.get(linkKey(source, target));
  const isReply = isLeaving && message?.reply;
  const reach = isReply ? Math.min(0.7, wall ?? 1) : isLeaving ? 0.25 : 1;
  const end = scene.pointAt(lane, isLost ? (wall ?? 0.5) : reach);
  const angle = scene.angleAt(lane, 1);
  const color = message === undefined ? palette.text : scene.termColor(palette, message.term);
  const stroke = { stroke: color, strokeWidth: 2, round: true };
  const behindTip = Math.min(22, Math.hypot(end.x - from.x, end.y - from.y));
  const at = { x: end.x - behindTip * Math.cos(angle), y: end.y - behindTip * Math.sin(angle) };
  const start = { "--start": `${from.x - at.x}px ${from.y - at.y}px` } as CSSProperties;
  return (
    <g className={isReply ? "hop reply" : "hop"} opacity={isAnswered ? 0.4 : 1}>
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

/**
 * Returns the messages that arrive in a step and their replies, or else the requests with which its
 * nodes cause later steps.
 */
function routesOf(
  { decisions, view }: WalkthroughStep,
  later: readonly WalkthroughStep[],
): readonly Route[] {
  const arriving = decisions.flatMap<Route>(({ relayed, messages = [], reply }) =>
    reply === undefined
      ? (relayed ?? messages)
      : [...messages.map((each) => ({ ...each, isAnswered: true })), { ...reply, isLeaving: true }],
  );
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

interface Inspection {
  readonly inspectedId: number | null;
  readonly onInspect: (nodeId: number | null) => void;
}

interface RingProps extends Inspection {
  readonly step: WalkthroughStep;
  readonly routes: readonly Route[];
}

function Ring({ step, routes, inspectedId, onInspect }: RingProps) {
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
          {routes.map((hop, at) => (
            <Hop key={at} {...hop} stage={stage} />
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
      {stage.nodes.map(({ nodeId, x, y, radius }) => (
        <button
          key={nodeId}
          type="button"
          aria-label={nodeLabel(nodeById(view, nodeId)!, view)}
          aria-expanded={nodeId === inspectedId}
          title="Shows the node's state after this step"
          style={{ left: x, top: y, width: 2 * radius + 6 }}
          onClick={() => onInspect(nodeId === inspectedId ? null : nodeId)}
        />
      ))}
    </div>
  );
}

const entriesOf = ({ decisions }: WalkthroughStep) =>
  decisions.flatMap((each) => each.entries ?? []).filter(({ index }) => index > 0);

/** Tags the followers' entries to which the leader's matchIndex and nextIndex point. */
function progressTagsOf({ decisions, view }: WalkthroughStep) {
  const { nodeId, progressOf } = decisions.at(-1)!;
  return nodeById(view, nodeId)!.progress.flatMap((progress) => {
    const tag = (text: "matchIndex" | "nextIndex") =>
      ({ kind: "cell", nodeId: progress.peerId, index: progress[text], text }) as const;
    if (progressOf === progress.peerId) return [tag("matchIndex"), tag("nextIndex")];
    return progressOf === "all" ? [tag("matchIndex")] : [];
  });
}

function cellMarksOf(step: WalkthroughStep): readonly StageMark[] {
  const involved = entriesOf(step).map(
    (entry) => ({ ...entry, kind: "cell", text: "", tone: "yes" }) as const,
  );
  const tags = progressTagsOf(step).map((tag) => ({
    ...involved.find(({ nodeId, index }) => nodeId === tag.nodeId && index === tag.index),
    ...tag,
  }));
  return [...involved, ...tags];
}

/** Leaves a configuration only its description, such as "learner 6", which fits on one line. */
function withShortLabels(node: ClusterNode): ClusterNode {
  const entries = node.entries.map((entry) => {
    const { intent: _, ...short } = entry;
    return entry.kind === "configuration" ? short : entry;
  });
  return { ...node, entries };
}

interface StepStageProps extends Inspection {
  readonly steps: readonly WalkthroughStep[];
  readonly position: number;
}

export function StepStage({ steps, position, ...inspection }: StepStageProps) {
  const step = steps[position]!;
  const { decisions, view } = step;
  const messages = decisions.flatMap((each) => each.messages ?? []);
  const inspected = view.nodes.find(({ nodeId }) => nodeId === inspection.inspectedId);
  const { nodeId, progressOf } = decisions.at(-1)!;
  const lastIndex = Math.max(...view.nodes.map((node) => node.lastIndex));
  const firstIndex = Math.min(lastIndex, ...steps.flatMap(entriesOf).map(({ index }) => index));
  return (
    <div className="scene" data-shows="both">
      <div className="step-cluster">
        <Ring step={step} routes={routesOf(step, steps.slice(position + 1))} {...inspection} />
        {inspected && <NodeState node={inspected} onClose={() => inspection.onInspect(null)} />}
      </div>
      {messages.length > 0 ? (
        <MessageFields
          messages={messages}
          replyCount={decisions.filter(({ reply }) => reply).length}
        />
      ) : (
        <p className="message-fields muted">
          {TIMEOUT_RULES.has(step.rule)
            ? "The arc around a node is the time left on its election timer."
            : ""}
        </p>
      )}
      <LargeLog
        nodes={view.nodes.map(withShortLabels)}
        marks={cellMarksOf(step)}
        keyNote={
          progressOf === undefined ? "Pale: not part of this step." : `Tags: node ${nodeId}'s view.`
        }
        fromIndex={Math.max(1, firstIndex - CONTEXT_ENTRIES)}
      />
    </div>
  );
}
