/** Turns moments of the timeline into slides, as the playground, a lesson or a challenge shows them. */
import { spansToText } from "@raftarium/narration";
import type { ClusterView } from "@raftarium/observer";
import * as scene from "@raftarium/scene";
import { drawClientMotion, drawClients } from "@raftarium/scene/clients";
import { formatResult } from "../panels/client/client-model.ts";
import type { SentRequests } from "../panels/client/client-result.tsx";
import { requestLinesOf } from "../panels/what-happened/story-panel.tsx";
import { outcomesOf } from "../stage/outcomes.tsx";
import { DRAWN_MESSAGES_MAX } from "../stage/painter.ts";
import { directionStore, withoutSymbols, type Direction } from "../state/direction.ts";
import { pageHeadlineOf } from "../state/headline.ts";
import type { AppServices } from "../state/hooks.ts";
import { withCustomNodeNames } from "../state/node-names.ts";
import { openPanelsStore } from "../state/open-panels.ts";
import { withoutCanceled } from "../state/page-requests.ts";
import { createPlayer } from "../state/player.ts";
import type { UiRecording } from "../state/recording.ts";
import { viewAt } from "../state/seek.ts";
import type { Timeline, TimelineFrame } from "../state/timeline.ts";
import { captureOutages } from "./outages.ts";
import { stageSizeOf, type Slide, type SlideAnswers } from "./slide.ts";
import type { Clip } from "./video.ts";

const CLIP_MS = 10_000;

function headlineAt(
  view: ClusterView,
  direction: Direction,
  recording: UiRecording,
): Pick<Slide, "headline" | "isBroken"> {
  // The headline of `raftarium see` is a verdict on the whole run, in that Raft's own node names.
  const verdict = document.querySelector(".output-sentence");
  if (verdict !== null)
    return { headline: verdict.textContent, isBroken: verdict.matches(".broken") };
  const { spans, isBroken } = pageHeadlineOf(view, direction, recording.availability);
  return { headline: spansToText(spans), isBroken };
}

function slideOf(
  frame: TimelineFrame,
  recording: UiRecording,
  direction: Direction,
  answers: SlideAnswers = {},
): Slide {
  const { timeUs, flightUs, playbackRate } = frame;
  const directed = direction.hasAllControls ? null : direction.view;
  const view = withoutSymbols(frame.view, directed?.hidden);
  const declared = directed?.marksOf(frame.view) ?? [];
  const voters = declared.some(({ kind }) => kind === "group") ? [] : scene.voterGroupsOf(view);
  const marks = [...declared, ...voters.map((group) => ({ ...group, kind: "group" as const }))];
  const options = { expectedFlightUs: flightUs, marksMax: DRAWN_MESSAGES_MAX, playbackRate };
  const outcomes = directed === null ? outcomesOf(view, recording) : [];
  const moment = scene.sceneOf(view, timeUs, stageSizeOf(view, answers.panel), options, outcomes);
  return {
    ...headlineAt(frame.view, direction, recording),
    ...answers,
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

/** Returns the picture of a frame. Outside lessons and challenges, it has the page's answers too. */
export function pictureOf(
  frame: TimelineFrame,
  services: AppServices,
  { sent }: SentRequests,
): Slide {
  const [recording, direction] = [services.timeline.recording(), directionStore.get()];
  if (direction.view !== null) return slideOf(frame, recording, direction);
  const { view } = frame;
  const [line] = requestLinesOf(recording.story, { view, sent }, services.timeline.getState().live);
  return slideOf(frame, recording, direction, {
    result: line && `Last request: ${formatResult(line, view, sent[0])}`,
    panel: openPanelsStore.get().tab === "outages" ? captureOutages(services) : undefined,
  });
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
