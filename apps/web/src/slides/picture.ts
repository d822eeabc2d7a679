/** Saves a slide as an SVG or PNG file. */
import { downloadFile } from "../share/save.ts";
import { currentPalette } from "../stage/scene-mark.tsx";
import { fontStyle } from "./fonts.ts";
import { SLIDE_SIZE, slideToSvg, type Slide } from "./slide.ts";

/** PNG exports use this scale factor, so that they stay sharp on a projector. */
const PIXEL_RATIO = 2;

export async function saveSvg(slide: Slide): Promise<void> {
  const svg = slideToSvg(slide, currentPalette(), await fontStyle());
  downloadFile([svg], "image/svg+xml", "raftarium.svg");
}

export async function imageOf(svg: string): Promise<HTMLImageElement> {
  const image = new Image();
  image.src = URL.createObjectURL(new Blob([svg], { type: "image/svg+xml" }));
  await image.decode();
  URL.revokeObjectURL(image.src);
  return image;
}

export async function savePng(slide: Slide): Promise<void> {
  const image = await imageOf(slideToSvg(slide, currentPalette(), await fontStyle()));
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
