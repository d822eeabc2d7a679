/** Saves a sequence of slides as a video. Encoding runs in real time. */
import { wait } from "../base/wait.ts";
import { downloadFile } from "../share/save.ts";
import { canvasContextOf, createCanvasPen } from "../stage/canvas-pen.ts";
import { currentPalette } from "../stage/scene-mark.tsx";
import { showNotice } from "../state/ui.ts";
import { fontStyle } from "./fonts.ts";
import { imageOf } from "./picture.ts";
import { SLIDE_SIZE, STAGE_TOP, slideToSvg, type Slide } from "./slide.ts";
import { withWebmDuration } from "./webm-duration.ts";

export interface Clip {
  readonly lengthMs: number;
  /** Returns a frame. The times of successive calls rise from 0 to `lengthMs`. */
  slideAt(elapsedMs: number): Slide;
}

/** Scales the video's frames to 1080p. At a higher resolution, frames would be dropped. */
const PIXEL_RATIO = 1.5;
const FRAME_MS = 33;
const ENCODER_TIMEOUT_MS = 30_000;
/** Candidate video formats, in order of preference. Presentation programs expect H.264. */
const TYPES = ["video/mp4;codecs=avc1", "video/mp4", "video/webm;codecs=vp9", "video/webm"];
const BITS_PER_SECOND = 8_000_000;

/** Creates a renderer that paints slides on an off-screen canvas. */
async function createRenderer() {
  const palette = currentPalette();
  const style = await fontStyle();
  const canvas = document.createElement("canvas");
  canvas.width = SLIDE_SIZE.width * PIXEL_RATIO;
  canvas.height = SLIDE_SIZE.height * PIXEL_RATIO;
  const context = canvasContextOf(canvas);
  const pen = createCanvasPen(context);
  pen.fit(PIXEL_RATIO, 0, -STAGE_TOP);
  let drawn: { readonly svg: string; readonly image: HTMLImageElement } | null = null;
  return {
    canvas,
    async paint(slide: Slide): Promise<void> {
      const svg = slideToSvg({ ...slide, drawMotion() {} }, palette, style);
      if (drawn?.svg !== svg) drawn = { svg, image: await imageOf(svg) };
      context.globalAlpha = 1;
      context.drawImage(drawn.image, 0, -STAGE_TOP, SLIDE_SIZE.width, SLIDE_SIZE.height);
      slide.drawMotion(pen, palette);
    },
  };
}

export async function saveVideo(clip: Clip): Promise<void> {
  const mimeType = TYPES.find((type) => globalThis.MediaRecorder?.isTypeSupported(type));
  if (mimeType === undefined)
    throw new Error("This browser cannot record a video: save a picture instead.");
  const { lengthMs } = clip;
  const renderer = await createRenderer();
  await renderer.paint(clip.slideAt(0));
  const recorder = new MediaRecorder(renderer.canvas.captureStream(1000 / FRAME_MS), {
    mimeType,
    videoBitsPerSecond: BITS_PER_SECOND,
  });
  // On a busy host, the encoder may take longer to start than the clip lasts. The last frame is
  // repeated until it has started.
  let endMs = lengthMs + ENCODER_TIMEOUT_MS;
  recorder.addEventListener("start", () => (endMs = lengthMs));
  const recorded = new Promise<Blob>((resolve) => {
    recorder.addEventListener("dataavailable", ({ data }) => resolve(data));
  });
  showNotice(`The video takes ${Math.ceil(lengthMs / 1000)} s to record. Keep this tab in view.`);
  // With a time slice, the browser would write a live stream, which has no duration.
  recorder.start();
  const begunMs = performance.now();
  const elapsedMs = (): number => performance.now() - begunMs;
  while (recorder.state === "recording") {
    await wait(FRAME_MS);
    await renderer.paint(clip.slideAt(Math.min(elapsedMs(), lengthMs)));
    if (elapsedMs() >= endMs) recorder.stop();
  }
  const durationMs = elapsedMs();
  const video = await withWebmDuration(await recorded, durationMs);
  if (video.size === 0) throw new Error("This browser recorded no frames: save a picture instead.");
  downloadFile([video], mimeType, mimeType.includes("webm") ? "raftarium.webm" : "raftarium.mp4");
}
