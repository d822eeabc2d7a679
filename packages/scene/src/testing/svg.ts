/** Renders a whole scene as an SVG document, for golden images. */
import { drawClientMotion, drawClients } from "../clients/index.ts";
import { drawMotion, drawStage } from "../draw.ts";
import type { Palette } from "../palette.ts";
import type { Pen } from "../pen.ts";
import type { Scene } from "../scene.ts";
import { svgOf } from "../svg.ts";

export function toSvg(scene: Scene, palette: Palette): string {
  const draw = (pen: Pen): void => {
    drawStage(pen, scene.stage, palette);
    drawClients(pen, scene.clients, palette);
    drawClientMotion(pen, scene.clientMotion, palette);
    drawMotion(pen, scene, palette);
  };
  return svgOf(scene.stage.layout.size, palette, draw);
}
