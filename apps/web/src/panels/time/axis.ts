/** Positions the time diagram's axis labels and event markers by updating the DOM directly. */
import type { TimeWindow } from "@raftarium/scene/time";
import { scaleLinear } from "d3";
import type { AppServices } from "../../state/hooks.ts";
import { readClockUs } from "../../ui/clock.ts";
import { formatClockMinutes } from "../../ui/format.ts";

/** The target distance between axis labels, in pixels. */
const TICK_SPACING = 110;

/** Formats an axis label, such as "01:24.8", with as many decimals as the tick interval needs. */
function formatTick(seconds: number, stepSeconds: number): string {
  const digits = stepSeconds >= 1 ? 0 : Math.min(6, Math.ceil(-Math.log10(stepSeconds) - 1e-9));
  const minutes = Math.floor(Number(seconds.toFixed(digits)) / 60);
  const rest = Math.max(0, seconds - minutes * 60).toFixed(digits);
  return `${formatClockMinutes(minutes)}:${rest.padStart(digits === 0 ? 2 : digits + 3, "0")}`;
}

function moveTo(element: HTMLElement, x: number): void {
  element.style.transform = `translateX(${Math.round(x * 10) / 10}px)`;
}

/** Renders the axis labels as child spans of `axis`. */
export function writeAxis(
  axis: HTMLElement,
  { fromUs, toUs }: TimeWindow,
  width: number,
  services: AppServices,
): void {
  const startUs = services.timeline.recording().startUs();
  const seconds = (us: number) => (us - startUs) / 1_000_000;
  const scale = scaleLinear([seconds(fromUs), seconds(toUs)], [0, width]);
  const ticks = scale.ticks(Math.max(2, width / TICK_SPACING)).filter((tick) => tick >= 0);
  const times = ticks.map((tick) => readClockUs(services, startUs + tick * 1e6) / 1e6);
  // A simulation's clock stands still while it is frozen.
  const step = (times.at(-1)! - times[0]!) / (times.length - 1) || 0.001;
  while (axis.children.length < ticks.length) axis.append(document.createElement("span"));
  for (const [at, child] of [...axis.children].entries()) {
    const tick = ticks[at];
    const element = child as HTMLElement;
    element.hidden = tick === undefined;
    if (tick === undefined) continue;
    const label = formatTick(times[at]!, step);
    if (element.textContent !== label) element.textContent = label;
    moveTo(element, scale(tick));
  }
}

/**
 * Positions each child element of `within` on the time axis, according to its `data-us` attribute.
 */
export function positionByTime(within: HTMLElement, xOf: (us: number) => number): void {
  for (const child of within.children) {
    const element = child as HTMLElement;
    const x = xOf(Number(element.dataset["us"]));
    element.hidden = x < 0;
    moveTo(element, x);
  }
}
