/** The frame that both plots share: its size, its scales and its axes. */
import { axisBottom, axisLeft, scaleLinear, select, type ScaleLinear } from "d3";
import { useLayoutEffect, useRef, type ReactNode } from "react";
import { pointerPositionIn, useSize } from "../../stage/measure.ts";

export type Scale = ScaleLinear<number, number>;
export type Scales = Readonly<Record<"x" | "y", Scale>>;

interface PlotProps {
  readonly label: string;
  /** The range of the horizontal axis, in milliseconds. */
  readonly domainMs: readonly [number, number];
  /** If set, the axis shows signed times relative to this one. */
  readonly originMs?: number;
  readonly yMax: number;
  readonly formatY: (value: number) => string;
  /** The room above the plotted area, in pixels. */
  readonly top: number;
  readonly onPick?: (ms: number) => void;
  readonly children: (scales: Scales) => ReactNode;
}

const MARGIN = { left: 48, right: 16, bottom: 19 };
const PIXELS_PER_TICK = 80;

export const formatSeconds = (ms: number): string => `${ms / 1000} s`;
export const formatOffset = (ms: number): string =>
  `${ms > 0 ? "+" : ms < 0 ? "−" : ""}${formatSeconds(Math.abs(ms))}`;

export function Plot(props: PlotProps) {
  const { label, domainMs, originMs, yMax, formatY, top, onPick, children } = props;
  const frame = useRef<HTMLDivElement>(null);
  const xAxis = useRef<SVGGElement>(null);
  const yAxis = useRef<SVGGElement>(null);
  const { width, height } = useSize(frame);
  const [right, bottom] = [width - MARGIN.right, height - MARGIN.bottom];
  const x = scaleLinear(domainMs, [MARGIN.left, right]).clamp(true);
  const y = scaleLinear([0, yMax], [bottom, top]);
  useLayoutEffect(() => {
    const times = axisBottom<number>(x.copy().domain(domainMs.map((ms) => ms - (originMs ?? 0))))
      .ticks(width / PIXELS_PER_TICK)
      .tickFormat(originMs === undefined ? formatSeconds : formatOffset);
    const values = axisLeft<number>(y).ticks(2).tickFormat(formatY);
    select(xAxis.current!).call(times.tickSize(4));
    select(yAxis.current!).call(values.tickSize(MARGIN.left - right).tickPadding(6));
  });
  return (
    <div className="plot" ref={frame}>
      <svg
        role="img"
        aria-label={label}
        cursor={onPick && "pointer"}
        onClick={({ nativeEvent }) =>
          onPick?.(x.invert(pointerPositionIn(frame.current!, nativeEvent).x))
        }
      >
        <g className="plot-axis" ref={xAxis} transform={`translate(0,${bottom})`} />
        <g className="plot-axis" ref={yAxis} transform={`translate(${MARGIN.left})`} />
        {right > MARGIN.left && bottom > top ? children({ x, y }) : null}
      </svg>
    </div>
  );
}
