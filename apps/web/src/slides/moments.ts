/** Turns moments of the timeline into slides, as the playground, a lesson or a challenge shows them. */
import { spansToText } from "@raftarium/narration";
import { conditionsKey, readConditions, type ClusterView } from "@raftarium/observer";
import * as scene from "@raftarium/scene";
import { drawClientMotion, drawClients } from "@raftarium/scene/clients";
import { formatResult } from "../panels/client/client-model.ts";
import type { SentRequests } from "../panels/client/client-result.tsx";
import { describeHops } from "../panels/outages/experiment-model.ts";
import { selectOutage } from "../panels/outages/outage-model.ts";
import { outageChoice } from "../panels/outages/outage-link.tsx";
import { requestLinesOf } from "../panels/what-happened/story-panel.tsx";
import { outcomesOf } from "../stage/outcomes.tsx";
import { listMajorities, markOverlap } from "../stage/overlap.ts";
import { DRAWN_MESSAGES_MAX } from "../stage/painter.ts";
import { directionStore, withoutSymbols, type Direction } from "../state/direction.ts";
import { guidanceStore, type Overlap } from "../state/guide.ts";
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
import { listSettings } from "./settings.ts";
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
  overlap?: Overlap,
): Slide {
  const { timeUs, flightUs, playbackRate } = frame;
  const directed = direction.hasAllControls ? null : direction.view;
  const view = withoutSymbols(frame.view, directed?.hidden);
  const declared = directed?.marksOf(frame.view) ?? [];
  const voters = declared.some(({ kind }) => kind === "group") ? [] : scene.voterGroupsOf(view);
  // A slide has no key to the outlines, so its notes join each label and its detail.
  const majorities =
    overlap &&
    listMajorities(overlap).map(({ nodeIds, text, detail }) => ({
      nodeIds,
      text: `${text} ${detail}`,
    }));
  const outlined = (majorities ?? voters).map((group) => ({ ...group, kind: "group" as const }));
  const marks = [...declared, ...outlined];
  const options = { expectedFlightUs: flightUs, marksMax: DRAWN_MESSAGES_MAX, playbackRate };
  const usual = directed === null ? outcomesOf(view, recording) : [];
  const outcomes = overlap ? markOverlap(usual, overlap) : usual;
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
      // Above a panel, a request would seem to come from the divider, where no client is drawn.
      if (answers.panel === undefined || moment.stage.layout.hasColumn)
        drawClientMotion(pen, withoutCanceled(moment.clientMotion, view), palette);
      scene.drawMotion(pen, moment, palette);
    },
  };
}

/** Returns true if a description of the cluster was the same at an earlier time as it is in `view`. */
async function isUnchangedSince(
  timeline: Timeline,
  fromUs: number,
  view: ClusterView,
  describe: (view: ClusterView) => string,
): Promise<boolean> {
  if (fromUs < timeline.recording().startUs()) return false;
  return describe(await viewAt(timeline, fromUs)) === describe(view);
}

/**
 * Returns the picture of a frame. Outside lessons and challenges, it has the page's answers too. A
 * picture shows no order of events, so it omits what was measured under other conditions.
 */
export async function pictureOf(
  frame: TimelineFrame,
  services: AppServices,
  { sent }: SentRequests,
): Promise<Slide> {
  const { timeline, simulation } = services;
  const [recording, direction] = [timeline.recording(), directionStore.get()];
  if (direction.view !== null) return slideOf(frame, recording, direction);
  const [{ view }, state, { overlap }] = [frame, timeline.getState(), guidanceStore.get()];
  const readOwn = (each: ClusterView) =>
    readConditions(each, simulation === null ? undefined : true);
  const [line] = requestLinesOf(recording.story, { view, sent }, state.live);
  const isTimed = line?.outcome === "committed" || line?.outcome === "read";
  const isOutdated =
    isTimed &&
    !(await isUnchangedSince(timeline, line.replay?.fromUs ?? line.atUs, view, (each) =>
      conditionsKey(readOwn(each)),
    ));
  const last = line &&
    !isOutdated && {
      result: `Last request: ${formatResult(line, view, sent[0])}`,
      footnote: isTimed ? (describeHops(readOwn(view).hopMs) ?? undefined) : undefined,
    };
  if (openPanelsStore.get().tab !== "outages")
    return slideOf(frame, recording, direction, { ...last }, overlap);
  // An outage's own fault, and its repair, are not among these settings.
  const { shown } = selectOutage(recording.availability, state, outageChoice.get());
  const hasOutage =
    shown?.end === undefined ||
    (await isUnchangedSince(timeline, shown.start.atUs, view, (each) => listSettings(each).join()));
  const panel = captureOutages(services, hasOutage);
  return slideOf(frame, recording, direction, { ...last, panel }, overlap);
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
