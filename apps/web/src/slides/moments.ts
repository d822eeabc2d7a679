/** Turns moments of the timeline into slides, as the playground, a lesson or a challenge shows them. */
import { spansToText } from "@raftarium/narration";
import type { ClusterView } from "@raftarium/observer";
import * as scene from "@raftarium/scene";
import { drawClientMotion, drawClients } from "@raftarium/scene/clients";
import { outcomesOf } from "../stage/outcomes.tsx";
import { DRAWN_MESSAGES_MAX } from "../stage/painter.ts";
import { directionStore, withoutSymbols, type Direction } from "../state/direction.ts";
import { pageHeadlineOf } from "../state/headline.ts";
import { withCustomNodeNames } from "../state/node-names.ts";
import { withoutCanceled } from "../state/page-requests.ts";
import { createPlayer } from "../state/player.ts";
import type { UiRecording } from "../state/recording.ts";
import { viewAt } from "../state/seek.ts";
import type { Timeline, TimelineFrame } from "../state/timeline.ts";
import { stageSizeOf, type Slide } from "./slide.ts";
import type { Clip } from "./video.ts";

const CLIP_MS = 10_000;

function headlineAt(view: ClusterView, direction: Direction): Pick<Slide, "headline" | "isBroken"> {
  // The headline of `raftarium see` is a verdict on the whole run, in that Raft's own node names.
  const verdict = document.querySelector(".output-sentence");
  if (verdict !== null)
    return { headline: verdict.textContent, isBroken: verdict.matches(".broken") };
  const { spans, isBroken } = pageHeadlineOf(view, direction);
  return { headline: spansToText(spans), isBroken };
}

export function slideOf(
  frame: TimelineFrame,
  recording: UiRecording,
  direction: Direction = directionStore.get(),
): Slide {
  const { timeUs, flightUs, playbackRate } = frame;
  const directed = direction.hasAllControls ? null : direction.view;
  const view = withoutSymbols(frame.view, directed?.hidden);
  const declared = directed?.marksOf(frame.view) ?? [];
  const voters = declared.some(({ kind }) => kind === "group") ? [] : scene.voterGroupsOf(view);
  const marks = [...declared, ...voters.map((group) => ({ ...group, kind: "group" as const }))];
  const options = { expectedFlightUs: flightUs, marksMax: DRAWN_MESSAGES_MAX, playbackRate };
  const outcomes = directed === null ? outcomesOf(view, recording) : [];
  const moment = scene.sceneOf(view, timeUs, stageSizeOf(view), options, outcomes);
  return {
    ...headlineAt(frame.view, direction),
    view,
    marks,
    fromIndex: directed?.fromIndex ?? 1,
    drawStage(pen, palette) {
      const groups = marks.filter((mark) => mark.kind === "group");
      for (const outline of scene.outlinesOf(moment.stage.layout, groups))
        scene.drawOutline(pen, outline, palette);
      scene.drawStage(pen, withCustomNodeNames(moment.stage), palette);
      drawClients(pen, moment.clients, palette);
    },
    drawMotion(pen, palette) {
      drawClientMotion(pen, withoutCanceled(moment.clientMotion, view), palette);
      scene.drawMotion(pen, moment, palette);
    },
  };
}

/** Returns up to ten seconds from the displayed moment on, or the last ten seconds when live. */
export async function clipOf(timeline: Timeline): Promise<Clip> {
  const { seekUs, nowUs, playbackSpeed } = timeline.getState();
  const fromUs = seekUs ?? Math.max(timeline.recording().startUs(), nowUs - CLIP_MS * 1000);
  if (fromUs >= nowUs)
    throw new Error("Nothing follows this moment: go back in the history first.");
  const { flightUs } = timeline.frame(performance.now());
  const direction = directionStore.get();
  const player = createPlayer(timeline.recording().playback());
  const first = await viewAt(timeline, fromUs);
  player.seek(fromUs, first);
  player.setSpeed(playbackSpeed);
  player.play();
  const rate = (playbackSpeed ?? first.speed) / first.speed;
  return {
    lengthMs: Math.min(CLIP_MS, (nowUs - fromUs) / 1000 / rate),
    slideAt(elapsedMs) {
      player.advance(elapsedMs, nowUs);
      return slideOf({ ...player.shown()!, flightUs }, timeline.recording(), direction);
    },
  };
}
