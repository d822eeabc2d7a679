/** Saves recordings and pictures to files, and opens the file picker. */
import { sceneOf, toSvg, type Scene } from "@raftarium/scene";
import { RECORDING_NAME, recordingFile } from "@raftarium/recording/file";
import { currentPalette } from "../stage/scene-mark.tsx";
import { outcomesOf } from "../stage/outcomes.tsx";
import { DRAWN_MESSAGES_MAX } from "../stage/painter.ts";
import { withCustomNodeNames } from "../state/node-names.ts";
import type { TimelineFrame, Timeline } from "../state/timeline.ts";
import { fontStyle } from "./fonts.ts";
import { downloadFile } from "./save.ts";

export async function saveRecording(timeline: Timeline): Promise<void> {
  const recording = timeline.recording();
  const parts = await recordingFile(await recording.packed(), recording.startUs());
  downloadFile(parts, "application/gzip", RECORDING_NAME);
}

/** Opens the file picker. Returns undefined if the user cancels. */
export async function chooseFile(): Promise<File | undefined> {
  const input = document.createElement("input");
  input.type = "file";
  input.hidden = true;
  // Safari may discard a detached input before it reports the selection.
  document.body.append(input);
  const chosen = new Promise<File | undefined>((resolve) => {
    input.addEventListener("change", () => resolve(input.files?.[0]));
    input.addEventListener("cancel", () => resolve(undefined));
  });
  input.click();
  const file = await chosen;
  input.remove();
  return file;
}

/** The size of exported pictures, which matches a 16:9 slide. */
export const SLIDE_SIZE = { width: 1280, height: 720 };
/** PNG exports use this scale factor, so that they stay sharp on a projector. */
const PIXEL_RATIO = 2;

/** Returns the scene of a frame, laid out at slide size. */
export function slideOf({ view, timeUs, flightUs }: TimelineFrame): Scene {
  const scene = sceneOf(
    view,
    timeUs,
    SLIDE_SIZE,
    {
      expectedFlightUs: flightUs,
      marksMax: DRAWN_MESSAGES_MAX,
    },
    outcomesOf(view),
  );
  return { ...scene, stage: withCustomNodeNames(scene.stage) };
}

async function svgNow(timeline: Timeline): Promise<string> {
  return toSvg(slideOf(timeline.frame(performance.now())), currentPalette(), await fontStyle());
}

export async function saveSvg(timeline: Timeline): Promise<void> {
  downloadFile([await svgNow(timeline)], "image/svg+xml", "raftarium.svg");
}

export async function imageOf(svg: string): Promise<HTMLImageElement> {
  const image = new Image();
  image.src = URL.createObjectURL(new Blob([svg], { type: "image/svg+xml" }));
  await image.decode();
  URL.revokeObjectURL(image.src);
  return image;
}

export async function savePng(timeline: Timeline): Promise<void> {
  const image = await imageOf(await svgNow(timeline));
  const canvas = document.createElement("canvas");
  canvas.width = SLIDE_SIZE.width * PIXEL_RATIO;
  canvas.height = SLIDE_SIZE.height * PIXEL_RATIO;
  canvas.getContext("2d")?.drawImage(image, 0, 0, canvas.width, canvas.height);
  const png = await new Promise<Blob | null>((resolve) => {
    canvas.toBlob(resolve, "image/png");
  });
  if (png === null) throw new Error("This browser could not make a picture of that size.");
  downloadFile([png], "image/png", "raftarium.png");
}
