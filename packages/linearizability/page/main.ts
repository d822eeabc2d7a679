/** Script of the HTML history report: zooming, scrolling and selection of an operation. */
import { formatNanoseconds } from "@raftarium/bytes";
import type { OperationBar } from "../src/report/report-data.ts";
import {
  bars,
  elementById,
  clientOfLane,
  clients,
  historyEndTime,
  impossibleBar,
  barsByCall,
  counterexampleBars,
  keys,
  laneOf,
  barsByClient,
  historyStartTime,
  describeBar,
} from "./history.ts";
import { COLORS, GUTTER_WIDTH, ROW_HEIGHT, TOP_MARGIN, paintTimeline } from "./paint.ts";

const stage = elementById("stage");
const canvas = elementById("canvas") as HTMLCanvasElement;
const spacer = elementById("room");
/** Limit on the scrollable width, since browsers cannot lay out much wider elements. */
const WIDTH_MAX = 8e6;
const span = (historyEndTime - historyStartTime) * 1.04;
const hidden = new Set<number>();
let scale = 1;
let selected: OperationBar | undefined;
let isRedrawScheduled = false;

function redraw(): void {
  if (isRedrawScheduled) return;
  isRedrawScheduled = true;
  requestAnimationFrame(() => {
    isRedrawScheduled = false;
    const { clientWidth: width, clientHeight: height, scrollLeft: left, scrollTop: top } = stage;
    paintTimeline(canvas, { width, height, left, top, scale, selected, hidden });
  });
}

function plotWidth(): number {
  return Math.max(50, stage.clientWidth - GUTTER_WIDTH);
}

/** Sets the zoom level and scrolls so that `pivotTime` is `pivotX` pixels from the left edge. */
function setScale(wanted: number, pivotTime: number, pivotX: number): void {
  const least = plotWidth() / span;
  const most = Math.min(Math.max(least, WIDTH_MAX / span, 40), (WIDTH_MAX * 2) / span);
  scale = Math.min(Math.max(wanted, least), most);
  spacer.style.width = `${GUTTER_WIDTH + span * scale}px`;
  const tall = TOP_MARGIN + clientOfLane.length * ROW_HEIGHT + 16;
  spacer.style.height = `${tall}px`;
  stage.style.height = `min(62vh, ${tall + 30}px)`;
  stage.scrollLeft = (pivotTime - historyStartTime) * scale - pivotX;
  redraw();
}

function zoom(factor: number, x = plotWidth() / 2): void {
  setScale(scale * factor, historyStartTime + (stage.scrollLeft + x) / scale, x);
}

function fitAll(): void {
  setScale(0, historyStartTime, 0);
}

function select(bar: OperationBar, scrollIntoView = true): void {
  selected = bar;
  elementById("told").textContent = describeBar(bar);
  if (scrollIntoView) {
    const from = (bar.from - historyStartTime) * scale;
    const to = ((bar.to ?? bar.from) - historyStartTime) * scale;
    if (from < stage.scrollLeft || to > stage.scrollLeft + plotWidth()) {
      stage.scrollLeft = from - plotWidth() / 3;
    }
    const y = laneOf(bar) * ROW_HEIGHT;
    const seen = stage.clientHeight - TOP_MARGIN - ROW_HEIGHT;
    if (y < stage.scrollTop || y > stage.scrollTop + seen) stage.scrollTop = y - seen / 2;
  }
  redraw();
}

function showWindow(): void {
  const [first] = counterexampleBars;
  if (first === undefined) return;
  const to = Math.max(...counterexampleBars.map((bar) => bar.to ?? bar.from));
  setScale((plotWidth() * 0.8) / Math.max(to - first.from, 1), first.from, plotWidth() * 0.1);
  select(impossibleBar ?? first);
}

/**
 * Returns the operation bar `by` positions away from the selected one, in the same client's row.
 */
function nextInClient(by: number): OperationBar | undefined {
  if (selected === undefined) return barsByCall[0];
  const row = barsByClient[selected.c]!;
  return row[row.indexOf(selected) + by];
}

/**
 * Returns the operation bar whose call time is closest to the selected bar's, in the client row
 * `by` rows away.
 */
function nearestInClient(by: number): OperationBar | undefined {
  if (selected === undefined) return barsByCall[0];
  const { c, from } = selected;
  const distance = (bar: OperationBar): number => Math.abs(bar.from - from);
  let best: OperationBar | undefined;
  for (const bar of barsByClient[c + by] ?? []) {
    if (best === undefined || distance(bar) < distance(best)) best = bar;
  }
  return best;
}

/** Keyboard actions. Each returns the bar to select, or nothing if it only zooms. */
const KEYS: Readonly<Record<string, () => OperationBar | undefined | void>> = {
  ArrowRight: () => nextInClient(1),
  ArrowLeft: () => nextInClient(-1),
  ArrowDown: () => nearestInClient(1),
  ArrowUp: () => nearestInClient(-1),
  Home: () => barsByCall[0],
  End: () => barsByCall.at(-1),
  w: () =>
    counterexampleBars[
      (selected === undefined ? 0 : counterexampleBars.indexOf(selected) + 1) %
        counterexampleBars.length
    ],
  "+": () => zoom(1.5),
  "=": () => zoom(1.5),
  "-": () => zoom(1 / 1.5),
  0: fitAll,
};

stage.addEventListener("keydown", (event) => {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  const act = KEYS[event.key.length === 1 ? event.key.toLowerCase() : event.key];
  if (act === undefined) return;
  event.preventDefault();
  const next = act();
  if (next) select(next);
});

function barAt(event: MouseEvent): OperationBar | undefined {
  const box = stage.getBoundingClientRect();
  const lane = Math.floor((event.clientY - box.top - TOP_MARGIN + stage.scrollTop) / ROW_HEIGHT);
  const time =
    historyStartTime + (event.clientX - box.left - GUTTER_WIDTH + stage.scrollLeft) / scale;
  const slack = 3 / scale;
  return barsByClient[clientOfLane[lane] ?? -1]?.findLast(
    (bar) =>
      laneOf(bar) === lane &&
      !hidden.has(bar.k) &&
      bar.from - slack <= time &&
      (bar.to === null || bar.to + slack >= time),
  );
}

stage.addEventListener("click", (event) => {
  const bar = barAt(event);
  if (bar !== undefined) select(bar, false);
});
stage.addEventListener("pointermove", (event) => {
  const bar = barAt(event);
  stage.style.cursor = bar === undefined ? "" : "pointer";
  if (bar === undefined) canvas.removeAttribute("title");
  else canvas.title = describeBar(bar);
});
stage.addEventListener(
  "wheel",
  (event) => {
    if (!event.ctrlKey && !event.metaKey) return;
    event.preventDefault();
    const x = event.clientX - stage.getBoundingClientRect().left - GUTTER_WIDTH;
    zoom(event.deltaY < 0 ? 1.25 : 0.8, x);
  },
  { passive: false },
);
stage.addEventListener("scroll", redraw);
new ResizeObserver(() => setScale(scale, historyStartTime + stage.scrollLeft / scale, 0)).observe(
  stage,
);
matchMedia("(prefers-color-scheme: light)").addEventListener("change", redraw);

elementById("in").addEventListener("click", () => zoom(1.5));
elementById("out").addEventListener("click", () => zoom(1 / 1.5));
elementById("fit").addEventListener("click", fitAll);
elementById("jump").hidden = impossibleBar === undefined;
elementById("jump").addEventListener("click", () => {
  showWindow();
  stage.focus();
});
for (const cell of document.querySelectorAll<HTMLElement>("[data-time]")) {
  cell.textContent = formatNanoseconds(Number(cell.dataset["time"]) - historyStartTime);
}
for (const button of document.querySelectorAll<HTMLElement>("[data-bar]")) {
  button.setAttribute("aria-label", `Show the operation of line ${button.textContent}`);
  button.addEventListener("click", () => {
    select(bars[Number(button.dataset["bar"])]!);
    stage.focus();
  });
}
for (const [at, key] of keys.slice(0, 60).entries()) {
  const button = document.createElement("button");
  const swatch = document.createElement("i");
  swatch.style.background = `var(--k${at % COLORS})`;
  button.type = "button";
  button.append(swatch, key);
  button.setAttribute("aria-pressed", "true");
  button.addEventListener("click", () => {
    const isShown = hidden.delete(at);
    if (!isShown) hidden.add(at);
    button.setAttribute("aria-pressed", String(isShown));
    redraw();
  });
  elementById("keys").append(button);
}

elementById("all").addEventListener("toggle", () => {
  if (elementById("table").firstChild !== null) return;
  const table = document.createElement("table");
  const add = (tag: "th" | "td", ...cells: readonly string[]): void => {
    const row = table.insertRow();
    for (const text of cells) row.appendChild(document.createElement(tag)).textContent = text;
  };
  add("th", "client", "call", "return", "outcome", "operation");
  for (const { c, from, to, outcome, text } of barsByCall) {
    const returned = to === null ? "" : formatNanoseconds(to - historyStartTime);
    add(
      "td",
      String(clients[c]),
      formatNanoseconds(from - historyStartTime),
      returned,
      outcome,
      text,
    );
  }
  elementById("table").append(table);
});

fitAll();
showWindow();
