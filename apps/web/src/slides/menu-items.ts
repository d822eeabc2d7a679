/** The menu items that save pictures and videos. Their code loads when one is chosen. */
import type { MenuItem } from "../ui/menu.tsx";
import type { Slide } from "./slide.ts";
import type { Clip } from "./video.ts";

export interface ShareItem extends MenuItem {
  readonly run: () => Promise<void>;
}

export function slideItemsOf(
  slide: () => Slide | Promise<Slide>,
  clip: () => Clip | Promise<Clip>,
  clipHint: string,
): readonly ShareItem[] {
  const savePicture = async (format: "savePng" | "saveSvg"): Promise<void> => {
    const [shown, picture] = await Promise.all([slide(), import("./picture.ts")]);
    await picture[format](shown);
  };
  return [
    { name: "Save picture", hint: "PNG, for slides", run: () => savePicture("savePng") },
    { name: "Save as SVG", hint: "sharp at any size", run: () => savePicture("saveSvg") },
    {
      name: "Save video",
      hint: clipHint,
      run: async () => (await import("./video.ts")).saveVideo(await clip()),
    },
  ];
}
