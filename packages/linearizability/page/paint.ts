/**
 * Draws the operation bars. The canvas covers only the viewport, so that scrolling stays fast with
 * tens of thousands of operations.
 */
import { formatNanoseconds } from "@raftarium/bytes";
import type { OperationBar } from "../src/report/report-data.ts";
import {
  clientOfLane,
  clients,
  historyEndTime,
  faults,
  firstLaneByClient,
  impossibleBar,
  counterexampleBars,
  laneOf,
  barsByClient,
  historyStartTime,
} from "./history.ts";

/** Layout in pixels: the left margin, the top margin, the lane height and the bar height. */
export const GUTTER_WIDTH = 64;
export const TOP_MARGIN = 38;
export const ROW_HEIGHT = 24;
const BAR = 16;
export const COLORS = 7;
const TEXT = "11px Inter, system-ui, sans-serif";
const CODE = "11px 'JetBrains Mono', ui-monospace, monospace";

/** The viewport and the display state. */
export interface TimelineViewport {
  readonly width: number;
  readonly height: number;
  readonly left: number;
  readonly top: number;
  /** Pixels per nanosecond. */
  readonly scale: number;
  readonly selected: OperationBar | undefined;
  /** Indexes of the keys that are hidden. */
  readonly hidden: ReadonlySet<number>;
}

/** Reads the current theme colors from the style sheet. */
function readTheme() {
  const style = getComputedStyle(document.documentElement);
  const of = (name: string) => style.getPropertyValue(`--${name}`).trim();
  const keys = Array.from({ length: COLORS }, (_, at) => of(`k${at}`));
  const [ground, line, text] = [of("ground"), of("line"), of("text")];
  return { ground, line, text, muted: of("muted"), broken: of("broken"), keys };
}

export function paintTimeline(canvas: HTMLCanvasElement, view: TimelineViewport): void {
  const ratio = devicePixelRatio || 1;
  const [width, height] = [Math.round(view.width * ratio), Math.round(view.height * ratio)];
  if (canvas.width !== width || canvas.height !== height) {
    Object.assign(canvas, { width, height });
    canvas.style.width = `${view.width}px`;
    canvas.style.height = `${view.height}px`;
  }
  const context = canvas.getContext("2d")!;
  context.setTransform(ratio, 0, 0, ratio, 0, 0);
  new Painter(context, view).paint();
}

class Painter {
  readonly #context: CanvasRenderingContext2D;
  readonly #view: TimelineViewport;
  readonly #theme = readTheme();

  constructor(context: CanvasRenderingContext2D, view: TimelineViewport) {
    this.#context = context;
    this.#view = view;
  }

  paint(): void {
    const { width, height, top } = this.#view;
    const { ground, line, muted } = this.#theme;
    this.#fill(ground, 0, 0, width, height);
    for (const time of this.#gridTimes())
      this.#fill(line, this.#x(time), TOP_MARGIN - 12, 0.5, height);
    const names = this.#paintFaults();
    const clientAt = (y: number): number => {
      const lane = Math.floor((y - TOP_MARGIN) / ROW_HEIGHT);
      return clientOfLane[Math.min(Math.max(0, lane), clientOfLane.length - 1)] ?? -1;
    };
    const [first, last] = [Math.max(0, clientAt(top)), clientAt(top + height)];
    for (let c = first; c <= last; c += 1) {
      const next = firstLaneByClient[c + 1] ?? clientOfLane.length;
      this.#fill(line, 0, TOP_MARGIN + next * ROW_HEIGHT - top - 1, width, 0.5);
      for (const bar of barsByClient[c]!) if (bar !== impossibleBar) this.#paintBar(bar);
    }
    for (const { label, x, y } of names) this.#paintLabel(label, x, y, muted);
    // Draw the offending operation last, so that nothing covers its marker.
    if (impossibleBar !== undefined) this.#paintBar(impossibleBar);
    this.#fill(ground, 0, 0, width, TOP_MARGIN - 12);
    for (const time of this.#gridTimes()) {
      this.#write(formatNanoseconds(time - historyStartTime), this.#x(time) + 3, 18, muted, CODE);
    }
    this.#fill(ground, 0, 0, GUTTER_WIDTH - 4, height);
    this.#context.textAlign = "right";
    for (let c = first; c <= last; c += 1) {
      this.#write(
        String(clients[c]),
        GUTTER_WIDTH - 12,
        TOP_MARGIN + firstLaneByClient[c]! * ROW_HEIGHT - top + 16,
        muted,
      );
    }
    this.#fill(ground, 0, 0, GUTTER_WIDTH - 4, TOP_MARGIN - 12);
    this.#write("client", GUTTER_WIDTH - 12, 18, muted);
    this.#context.textAlign = "left";
  }

  #x(time: number): number {
    return GUTTER_WIDTH + (time - historyStartTime) * this.#view.scale - this.#view.left;
  }

  /** Returns the times of the grid lines in the viewport. */
  #gridTimes(): readonly number[] {
    const { width, left, scale } = this.#view;
    const rough = 110 / scale;
    const power = 10 ** Math.floor(Math.log10(rough));
    const step = [1, 2, 5, 10].map((n) => n * power).find((each) => each >= rough)!;
    const times: number[] = [];
    for (
      let n = Math.floor(left / scale / step);
      this.#x(historyStartTime + n * step) <= width;
      n += 1
    ) {
      times.push(historyStartTime + n * step);
    }
    return times;
  }

  #fill(color: string, x: number, y: number, width: number, height: number): void {
    this.#context.fillStyle = color;
    this.#context.fillRect(x, y, width, height);
  }

  #write(text: string, x: number, y: number, color: string, font = TEXT): void {
    this.#context.font = font;
    this.#context.fillStyle = color;
    this.#context.fillText(text, x, y);
  }

  #paintLabel(text: string, x: number, y: number, color: string): void {
    this.#context.font = TEXT;
    this.#fill(this.#theme.ground, x - 3, y - 11, this.#context.measureText(text).width + 6, 14);
    this.#write(text, x, y, color);
  }

  /**
   * Draws a shaded interval for each injected fault. Returns the faults' labels, which the caller
   * draws on top of the operation bars.
   */
  #paintFaults(): readonly { label: string; x: number; y: number }[] {
    const { width, height } = this.#view;
    const ends: number[] = [];
    return faults.flatMap(({ label, from, to }) => {
      const x = Math.max(GUTTER_WIDTH - 4, this.#x(from));
      const stop = to === null ? width : Math.min(width, this.#x(to));
      if (stop < GUTTER_WIDTH || x > width) return [];
      this.#context.globalAlpha = 0.14;
      this.#fill(this.#theme.muted, x, TOP_MARGIN - 12, Math.max(1.5, stop - x), height);
      this.#context.globalAlpha = 1;
      const free = ends.findIndex((used) => used < x);
      const lane = free === -1 ? ends.length : free;
      this.#context.font = TEXT;
      ends[lane] = x + this.#context.measureText(label).width + 10;
      return [{ label, x: x + 4, y: height - 8 - lane * 16 }];
    });
  }

  #paintBar(bar: OperationBar): void {
    const { width, top, hidden } = this.#view;
    const x = this.#x(bar.from);
    if (hidden.has(bar.k) || x > width) return;
    const isUnknown = bar.outcome === "unknown";
    const stop = Math.max(
      this.#x(bar.to ?? historyEndTime),
      isUnknown && bar.to === null ? x + 30 : 0,
    );
    if (stop < GUTTER_WIDTH - 4) return;
    const y = TOP_MARGIN + laneOf(bar) * ROW_HEIGHT - top + (ROW_HEIGHT - BAR) / 2;
    const length = Math.max(3, stop - x);
    const color = this.#theme.keys[bar.k % COLORS]!;
    const isHollow = bar.op === "get" || bar.refused === true;
    const isPale = counterexampleBars.length > 0 && !bar.window;
    this.#context.globalAlpha = isPale ? 0.35 : 1;
    if (bar.outcome === "fail") this.#fill(this.#theme.muted, x, y + BAR / 2, length, 1);
    else if (isUnknown) this.#paintUnknown(x, y, Math.min(length, width + 60 - x), color);
    else if (isHollow) this.#paintHollow(x, y, length, color, bar.refused === true);
    else this.#fill(color, x, y, length, BAR);
    const ink = isHollow || isUnknown || isPale ? this.#theme.text : this.#theme.ground;
    this.#paintOnBar(bar, x, Math.min(stop, x + length), y, ink);
    this.#context.globalAlpha = 1;
  }

  /** Draws an operation of unknown outcome as a bar that fades out. */
  #paintUnknown(x: number, y: number, length: number, color: string): void {
    const context = this.#context;
    const solid = Math.min(160, length);
    const fade = context.createLinearGradient(x, 0, x + solid, 0);
    fade.addColorStop(0, color);
    fade.addColorStop(1, "transparent");
    context.fillStyle = fade;
    context.fillRect(x, y, solid, BAR);
    const alpha = context.globalAlpha;
    context.globalAlpha = alpha * 0.5;
    for (let dot = x + 160; dot < x + length; dot += 8) {
      if (dot > GUTTER_WIDTH) this.#fill(color, dot, y + BAR / 2, 2, 1.5);
    }
    context.globalAlpha = alpha;
    this.#fill(color, x, y, 2, BAR);
  }

  #paintHollow(x: number, y: number, length: number, color: string, isRefused: boolean): void {
    this.#fill(this.#theme.ground, x, y, length, BAR);
    const context = this.#context;
    context.strokeStyle = color;
    context.lineWidth = 1.5;
    context.setLineDash(isRefused ? [3, 2] : []);
    context.strokeRect(x + 0.75, y + 0.75, Math.max(1, length - 1.5), BAR - 1.5);
    context.setLineDash([]);
  }

  #paintOnBar(bar: OperationBar, x: number, stop: number, y: number, ink: string): void {
    const context = this.#context;
    const { text, broken } = this.#theme;
    const isSelected = bar === this.#view.selected;
    if (bar.at !== undefined) {
      // Mark the linearization point below the bar, where it covers no text.
      const foot = Math.min(Math.max(this.#x(bar.at), x + 1), Math.max(x + 1, stop - 1));
      this.#fill(text, foot - 1, y + BAR - 2, 2, 6);
    }
    const from = Math.max(x, GUTTER_WIDTH - 4) + 6;
    if (stop - from > 44) {
      context.save();
      context.beginPath();
      context.rect(from - 4, y, stop - from + 1, BAR);
      context.clip();
      this.#write(bar.text, from, y + 12, ink, CODE);
      context.restore();
    }
    if (bar.window || isSelected) {
      context.strokeStyle = bar.impossible ? broken : text;
      context.lineWidth = isSelected ? 3 : 2;
      context.strokeRect(x - 2, y - 2, Math.max(3, stop - x) + 4, BAR + 4);
    }
    if (!bar.impossible) return;
    context.fillStyle = broken;
    context.beginPath();
    context.moveTo(x - 6, y - 7);
    context.lineTo(x + 6, y - 7);
    context.lineTo(x, y);
    context.fill();
    this.#paintLabel("cannot be linearized", Math.max(x, GUTTER_WIDTH - 4) + 9, y - 5, broken);
  }
}
