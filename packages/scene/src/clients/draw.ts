/**
 * Draws clients and their requests. They use the text color, because a client request has no term.
 */
import { drawCross } from "../draw-nodes.ts";
import { angleAt, pointAt } from "../lanes.ts";
import type { Palette } from "../palette.ts";
import type { Font, Pen } from "../pen.ts";
import type { Lane, Point } from "../types.ts";
import type {
  ClientRequestMark,
  ClientMark,
  ClientMotion,
  ClientsMark,
  LockQueueMark,
  WatchEventMark,
} from "./types.ts";

const TITLE: Font = { family: "sans", size: 11.5, weight: 400, anchor: "start" };
const NAME: Font = { family: "sans", size: 13, weight: 600, anchor: "start" };
const STATE: Font = { family: "sans", size: 12, weight: 400, anchor: "start" };
const ALERT: Font = { ...STATE, weight: 600 };
const NOTE: Font = { ...STATE, anchor: "end" };
const LABEL: Font = { ...STATE, anchor: "middle" };
const OUTLINE = "M8,0L3,5.5L-7,5.5L-7,-5.5L3,-5.5Z";
const TICK = 10;
/** The distance from a client's row to the dotted wall that shows the client's fault. */
const WALL = 9;
/**
 * The left margin of the client list's text, aligned with the status line above the cluster
 * drawing. In the rows of locks, the text follows an icon.
 */
const LEFT = 22;
const SIGN_WIDTH = 26;
const SIGN = 8;

/**
 * Draws a lock icon: a filled square for the holder, with an arc for its remaining lease, or a
 * hollow square for a waiter.
 */
function drawLockIcon(pen: Pen, at: Point, lockQueue: LockQueueMark, palette: Palette): void {
  const { hasLock, remaining, isBehind } = lockQueue;
  const { text, hairline, muted, ground } = palette;
  if (isBehind) {
    const [from, to] = [at.y - 21, at.y - 6];
    pen.line("queue", { x: at.x, y: from }, { x: at.x, y: to }, { stroke: muted, opacity: 0.6 });
  }
  if (hasLock) {
    pen.circle("lease-track", at, SIGN, { stroke: hairline, strokeWidth: 2 });
    pen.arc("lease", at, SIGN, remaining, { stroke: text, strokeWidth: 2, round: true });
  }
  const half = hasLock ? 3 : 3.5;
  const corner = { x: at.x - half, y: at.y - half };
  const style = hasLock ? { fill: text } : { fill: ground, stroke: muted };
  pen.rect("place", corner, 2 * half, 2 * half, style);
}

export function drawClientsTitle(
  pen: Pen,
  { x, y, text, count }: NonNullable<ClientsMark["title"]>,
  { muted }: Palette,
): void {
  const at = { x: count === "" ? x : LEFT, y };
  pen.text("clients-title", at, text, TITLE, { fill: muted });
  if (count !== "") pen.text("clients-count", { x: x - 12, y }, count, NOTE, { fill: muted });
}

export function drawClient(pen: Pen, client: ClientMark, palette: Palette): void {
  const { x, y, title, name, note, state, alert, isActive, isBlocked, lockQueue, watches } = client;
  const tick = {
    stroke: isActive ? palette.text : palette.hairline,
    strokeWidth: 2.5,
    round: true,
  };
  const half = state === "" ? TICK - 3 : TICK;
  // The tick anchors the client's lines, so an idle client has none.
  if (isActive || isBlocked || watches.length > 0)
    pen.line("client", { x, y: y - half }, { x, y: y + half }, tick);
  if (isBlocked) {
    const wall = { stroke: palette.text, strokeWidth: 2.5, dash: [0.1, 6], round: true };
    const reach = half + 5;
    pen.line("client-wall", { x: x + WALL, y: y - reach }, { x: x + WALL, y: y + reach }, wall);
  }
  for (const route of watches) {
    const dash = isBlocked ? { dash: [2, 6] } : {};
    pen.lines("watch", endsOf(route, 1), { stroke: palette.muted, opacity: 0.45, ...dash });
    pen.circle("watch-end", route.to, 2.5, { fill: palette.ground, stroke: palette.muted });
  }
  const left = lockQueue === null ? LEFT : LEFT + SIGN_WIDTH;
  const nameY = state === "" ? y + 4.5 : y - 3.5;
  if (title !== "") {
    const at = { x: LEFT, y: nameY - 20 };
    pen.text("client-title", at, title, TITLE, { fill: palette.muted });
  }
  if (lockQueue !== null) drawLockIcon(pen, { x: LEFT + SIGN, y: nameY - 4.5 }, lockQueue, palette);
  const isWaiting = lockQueue?.isBehind === true;
  const ink = isWaiting ? palette.muted : palette.text;
  pen.text("client-name", { x: left, y: nameY }, name, NAME, { fill: ink });
  if (note !== "")
    pen.text("client-note", { x: x - 12, y: nameY }, note, NOTE, { fill: palette.muted });
  if (state !== "")
    pen.text("client-state", { x: left, y: nameY + 16 }, state, STATE, { fill: palette.muted });
  if (alert !== "") {
    const at = { x: left, y: nameY + (state === "" ? 16 : 32) };
    pen.text("client-alert", at, alert, ALERT, { fill: palette.text });
  }
}

/** The number of straight segments that approximate a curved route. */
const CURVE_SEGMENTS = 18;

function endsOf(route: Lane, done: number): readonly number[] {
  const count = route.bend === null ? 1 : Math.max(1, Math.ceil(CURVE_SEGMENTS * done));
  const points = Array.from({ length: count + 1 }, (_, at) => pointAt(route, (done * at) / count));
  return points.slice(1).flatMap(({ x, y }, at) => [points[at]!.x, points[at]!.y, x, y]);
}

/**
 * Draws the path of a client request: solid along the part that was traveled, and faint along the
 * rest.
 */
function drawRoute(pen: Pen, route: Lane, done: number, { text }: Palette, opacity: number): void {
  pen.lines("asked", endsOf(route, 1), { stroke: text, opacity: 0.16 * opacity });
  if (done === 0) return;
  const style = { stroke: text, strokeWidth: 1.4, opacity: 0.7 * opacity };
  pen.lines("asked", endsOf(route, done), style);
}

/** Draws a response or watch event on its way to the client. Like all replies, it is hollow. */
function drawBack(pen: Pen, part: string, route: Lane, back: number, palette: Palette) {
  const placement = { ...pointAt(route, 1 - back), angle: angleAt(route, 1 - back) + Math.PI };
  const style = { fill: palette.ground, stroke: palette.text, strokeWidth: 1.6 };
  pen.path(part, OUTLINE, style, placement);
  return placement;
}

/** Draws a lease maintenance request like a heartbeat: as a dot that is hollow on the way back. */
function drawLeaseMaintenance(pen: Pen, mark: ClientRequestMark, { text, ground }: Palette): void {
  const { route, onward, out, on, back } = mark;
  if (back === 1) return;
  if (back !== null) {
    pen.circle("kept", pointAt(route, 1 - back), 3, { fill: ground, stroke: text });
  } else {
    const at = onward !== null && out === 1 ? pointAt(onward, on) : pointAt(route, out);
    pen.circle("keeps", at, 3, { fill: text });
  }
}

function drawRequest(pen: Pen, mark: ClientRequestMark, palette: Palette, drawn: Set<Lane>): void {
  if (mark.isLeaseMaintenance && (mark.back === null || mark.succeeded))
    return drawLeaseMaintenance(pen, mark, palette);
  const { route, onward, out, on, back, opacity, succeeded } = mark;
  // Under load, many requests share a route, and stroking it for each of them is expensive.
  if (!drawn.has(route)) drawRoute(pen, route, out, palette, opacity);
  if (out === 1 && opacity === 1) drawn.add(route);
  const isOnward = onward !== null && out === 1;
  if (isOnward) drawRoute(pen, onward, on, palette, opacity);
  if (back === null && isOnward && mark.relayedBack !== undefined) {
    drawBack(pen, "answer", onward, mark.relayedBack, palette);
    return;
  }
  if (back === null) {
    // A pending request is drawn in front of the node at which it is waiting.
    const [where, done] = isOnward ? [onward, on] : [route, out];
    const placement = { ...pointAt(where, done), angle: angleAt(where, done) };
    pen.path("request", OUTLINE, { fill: palette.text }, placement);
    return;
  }
  if (back === 1) return;
  const placement = drawBack(pen, "answer", route, back, palette);
  if (succeeded) return;
  drawCross(pen, placement, 4, { stroke: palette.text, strokeWidth: 1.6, round: true });
}

function drawWatchEvent(pen: Pen, { route, back }: WatchEventMark, palette: Palette): void {
  drawBack(pen, "news", route, back, palette);
}

export function drawClientMotion(
  pen: Pen,
  { requests, watchEvents }: ClientMotion,
  palette: Palette,
): void {
  const drawn = new Set<Lane>();
  for (const mark of requests) drawRequest(pen, mark, palette, drawn);
  const { labelAt: at, opacity = 1 } = requests.findLast(({ labelAt }) => labelAt) ?? {};
  const style = { fill: palette.text, opacity };
  if (at !== undefined) pen.text("client-label", { x: at.x, y: at.y + 4 }, "client", LABEL, style);
  for (const mark of watchEvents) drawWatchEvent(pen, mark, palette);
}

export function drawClients(pen: Pen, { title, rows }: ClientsMark, palette: Palette): void {
  if (title !== null) drawClientsTitle(pen, title, palette);
  for (const mark of rows) drawClient(pen, mark, palette);
}
