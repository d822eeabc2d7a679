/** Draws a whole scene with one pen, from the bottom layer to the top. */
import { linkKey } from "@raftarium/observer";
import { drawLink, drawLinkLabels, drawWall } from "./draw-links.ts";
import { drawMessage, drawPulse, drawReducedMotionMessage } from "./draw-messages.ts";
import { drawNode, drawTimer } from "./draw-nodes.ts";
import type { Palette } from "./palette.ts";
import type { Pen } from "./pen.ts";
import type { Scene } from "./scene.ts";
import { drawSiteOverlay, drawSiteOutline } from "./sites/marks.ts";
import type { Stage } from "./types.ts";

/**
 * Draws the static layer of the cluster drawing: sites, links, the walls of partitions, and nodes.
 */
export function drawStage(pen: Pen, stage: Stage, palette: Palette): void {
  for (const mark of stage.sites) drawSiteOutline(pen, mark, palette);
  for (const mark of stage.links) drawLink(pen, mark, palette);
  for (const mark of stage.walls) drawWall(pen, mark, palette);
  for (const mark of stage.links) drawLinkLabels(pen, mark, palette);
  for (const mark of stage.nodes) drawNode(pen, mark, palette);
  for (const mark of stage.sites) drawSiteOverlay(pen, mark, palette);
}

/**
 * Draws the animated layer: timers, link flashes and messages.
 * @param still true in reduced-motion mode, in which messages are drawn as lines with their age.
 */
export function drawMotion(
  pen: Pen,
  scene: Omit<Scene, "clients" | "clientMotion">,
  palette: Palette,
  still = false,
): void {
  const { stage, motion, timeUs } = scene;
  for (const timer of motion.timers) drawTimer(pen, timer, palette, still);
  // In reduced-motion mode, do not flash a link direction that already shows a message's age.
  const taken = new Set(
    still ? motion.messages.map(({ flight }) => linkKey(flight.source, flight.target)) : [],
  );
  for (const pulse of motion.pulses) if (!taken.has(pulse.key)) drawPulse(pen, pulse, palette);
  // The messages of one direction share a place, so only the first of them shows its age.
  const labeled = new Set<string>();
  for (const mark of motion.messages) {
    const { source, target, held } = mark.flight;
    if (!still || held) drawMessage(pen, mark, stage.layout, palette);
    else if (mark.opacity === 1) {
      const key = linkKey(source, target);
      drawReducedMotionMessage(pen, mark, stage.layout, palette, labeled.has(key) ? null : timeUs);
      labeled.add(key);
    }
  }
}
