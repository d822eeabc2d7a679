/** Draws the Outages tab on a slide: the measured outage, beside the simulated crashes. */
import {
  describeOpenOutage,
  describeOutage,
  divideOutage,
  formatDuration,
  spansToText,
  summarizePuts,
} from "@raftarium/narration";
import { readConditions } from "@raftarium/observer";
import { termColor, type Palette, type Pen } from "@raftarium/scene";
import { scaleLinear } from "d3";
import * as distribution from "../panels/outages/distribution.tsx";
import { describeCurve, describeHops, nameExperiment } from "../panels/outages/experiment-model.ts";
import { experimentStore } from "../panels/outages/experiment.ts";
import { outageChoice } from "../panels/outages/outage-link.tsx";
import { selectOutage, selectWrites } from "../panels/outages/outage-model.ts";
import { formatOffset, formatSeconds, type Scales } from "../panels/outages/plot.tsx";
import { drawPut } from "../panels/outages/writes-plot.tsx";
import type { AppServices } from "../state/hooks.ts";
import type { Box, SlidePanel } from "./slide.ts";
import { drawText } from "./text.ts";

const HEIGHT = 320;
const GAP = 40;
const ROW_HEIGHT = 20;
const AXIS_WIDTH = 56;
const LABEL = { family: "sans", size: 14, weight: 450 } as const;
const DASH = [5, 4];

interface Axes {
  readonly domainMs: readonly [number, number];
  /** If set, the axis shows signed times relative to this one. */
  readonly originMs?: number;
  readonly yMax: number;
  readonly formatY: (value: number) => string;
}

/** One half of the panel. It places rows of text from the top, and a plot in the rest. */
class Column {
  readonly pen: Pen;
  readonly palette: Palette;
  #rest: Box;

  constructor(pen: Pen, box: Box, palette: Palette) {
    this.pen = pen;
    this.palette = palette;
    this.#rest = box;
  }

  takeRow(height = ROW_HEIGHT): Box {
    const row = { ...this.#rest, height };
    this.#rest = { ...row, y: row.y + height, height: this.#rest.height - height };
    return row;
  }

  addHeading(text: string): void {
    const font = { family: "serif", size: 22, weight: 400, fill: this.palette.text } as const;
    drawText(this.pen, "heading", text, this.takeRow(36), font);
  }

  addText(text: string, fill = this.palette.muted): void {
    if (text === "") return;
    const lineCount = Math.min(2, Math.ceil((text.length * 7.2) / this.#rest.width));
    drawText(this.pen, "caption", text, this.takeRow(lineCount * ROW_HEIGHT), { ...LABEL, fill });
  }

  addPlot({ domainMs, originMs, yMax, formatY }: Axes, caption: string): Scales {
    const { x: left, y: top, width, height } = this.#rest;
    const [{ pen }, { muted: fill, hairline: stroke }] = [this, this.palette];
    const bottom = top + height - 2 * ROW_HEIGHT;
    const x = scaleLinear(domainMs, [left + AXIS_WIDTH, left + width - 16]).clamp(true);
    const y = scaleLinear([0, yMax], [bottom, top + 12]);
    for (const value of y.ticks(2)) {
      pen.line(
        "grid",
        { x: x(-Infinity), y: y(value) },
        { x: x(Infinity), y: y(value) },
        { stroke },
      );
      const at = { x: x(-Infinity) - 6, y: y(value) + 5 };
      pen.text("tick", at, formatY(value), { ...LABEL, anchor: "end" }, { fill });
    }
    const [origin, formatX] =
      originMs === undefined ? [0, formatSeconds] : [originMs, formatOffset];
    for (const ms of x
      .copy()
      .domain(domainMs.map((each) => each - origin))
      .ticks(5))
      pen.text("tick", { x: x(ms + origin), y: bottom + 17 }, formatX(ms), LABEL, { fill });
    this.takeRow(height - ROW_HEIGHT);
    this.addText(caption);
    return { x, y };
  }
}

function drawWrites(column: Column, writes: ReturnType<typeof selectWrites>): void {
  const { pen, palette } = column;
  const { fromMs, toMs, nowMs, yMax, puts, outages, origin } = writes;
  column.addText(summarizePuts(puts));
  const { x, y } = column.addPlot(
    { domainMs: [fromMs, toMs], originMs: origin?.ms ?? fromMs, yMax, formatY: formatDuration },
    `The duration of each put, by the time${origin ? ` since ${origin.title}` : ""}. Outages are shaded.`,
  );
  for (const { start, end } of outages) {
    const corner = { x: x(start.clusterMs), y: y(yMax) };
    const width = x(end?.clusterMs ?? nowMs) - corner.x;
    pen.rect("outage", corner, width, y(0) - corner.y, { fill: palette.text, fillOpacity: 0.1 });
  }
  for (const put of puts) {
    const style =
      put.outcome === "ok" ? { fill: termColor(palette, put.term) } : { stroke: palette.text };
    pen.path("put", drawPut(put, x), style, { x: x(put.clusterMs), y: y(put.durationMs) });
  }
}

/**
 * Captures what the tab shows now. Returns undefined if it has neither a measurement nor a curve.
 * @param hasOutage false omits the selected outage.
 */
export function captureOutages(
  { timeline, source, simulation }: AppServices,
  hasOutage: boolean,
): SlidePanel | undefined {
  const [state, recording] = [timeline.getState(), timeline.recording()];
  const history = recording.availability;
  const { now, outages, chosen, note, ...selection } = selectOutage(
    history,
    state,
    outageChoice.get(),
  );
  const shown = hasOutage ? selection.shown : undefined;
  const pastMs = state.live ? null : now.clusterMs;
  const writes = selectWrites(recording, chosen?.start.clusterMs ?? pastMs);
  const { curves } = experimentStore.get();
  const own = distribution.listOwnCrashes(outages, source);

  const drawMeasured = (column: Column): void => {
    if (shown !== undefined) {
      const sentence = shown.end
        ? describeOutage(shown, history)
        : describeOpenOutage(shown, state.view, history, now.atUs);
      column.addHeading(spansToText(sentence));
      const parts = divideOutage(shown).map(
        (part) => `${formatDuration(part.durationMs)} ${part.label}`,
      );
      column.addText(parts.join(", "), column.palette.text);
      column.addText(note);
    }
    if (writes.puts.length > 0) drawWrites(column, writes);
  };

  const drawSimulated = (column: Column): void => {
    const { pen, palette } = column;
    const styleOf = (at: number) =>
      at === 0
        ? { stroke: palette.text, strokeWidth: 2 }
        : { stroke: palette.muted, strokeWidth: 1.5, dash: DASH };
    column.addHeading(spansToText(describeCurve(curves[0]!)));
    for (const [at, curve] of curves.entries()) {
      const { median, splitVotes, slowest } = distribution.summarizeCurve(curve);
      const name = nameExperiment(curve.experiment, curves[1 - at]?.experiment);
      const { x, y, width, height } = column.takeRow(1.7 * ROW_HEIGHT);
      pen.line("legend", { x, y: y + height / 2 }, { x: x + 24, y: y + height / 2 }, styleOf(at));
      const text = `${name}: median ${median}, ${splitVotes} split votes, slowest run ${slowest}`;
      drawText(
        pen,
        "legend",
        text,
        { x: x + 32, y, width: width - 32, height },
        { ...LABEL, fill: palette.text },
      );
    }
    column.addText(distribution.annotateCurve(curves[0]!, own, outages));
    const { x, y } = column.addPlot(
      {
        domainMs: distribution.chooseCurveDomain(curves, own),
        yMax: 1,
        formatY: distribution.formatShare,
      },
      "The simulated runs that had recovered, by the time since the leader's crash.",
    );
    for (const [at, curve] of curves.entries())
      pen.path("curve", distribution.drawCurve(curve, { x, y }), styleOf(at));
    for (const { ms, term } of own) {
      const center = { x: x(ms), y: y(distribution.measureShareWithin(curves[0]!, ms)) };
      pen.circle("own-crash", center, 4.5, { fill: termColor(palette, term) });
    }
  };

  const halves = [
    ...(shown !== undefined || writes.puts.length > 0 ? [drawMeasured] : []),
    ...(curves.length > 0 ? [drawSimulated] : []),
  ];
  if (halves.length === 0) return undefined;
  const { hopMs } = shown ?? readConditions(state.view, simulation !== null);
  return {
    height: writes.puts.length > 0 || curves.length > 0 ? HEIGHT : 5 * ROW_HEIGHT,
    key: describeHops(hopMs, curves[0]?.experiment.conditions.hopMs) ?? "",
    draw(pen, area, palette) {
      const width = (area.width + GAP) / halves.length - GAP;
      for (const [at, drawHalf] of halves.entries())
        drawHalf(new Column(pen, { ...area, x: area.x + at * (width + GAP), width }, palette));
    },
  };
}
