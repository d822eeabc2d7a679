/**
 * Draws the timeline bar as SVG. Colored bands show terms, gaps show periods without a leader, tick
 * marks show writes, crosses show killed nodes, and bars show the selected client's outages.
 */
import type { LeaderBand, ClientOutage, CrashMarker, TapeModel } from "@raftarium/observer";
import { hueOf } from "../../ui/rich-text.tsx";

export interface TimelineBarScale {
  readonly fromUs: number;
  readonly nowUs: number;
  readonly toUs: number;
  readonly width: number;
  /** Maps a time to its horizontal pixel position, within the bar. */
  readonly x: (us: number) => number;
}

/**
 * Thins out the timeline bar's markers, by dropping each one that is less than `pixels` from the
 * previous marker kept.
 */
function dropOverlapping<Mark>(
  marks: readonly Mark[],
  pixels: number,
  x: (mark: Mark) => number,
): readonly Mark[] {
  let last = -Infinity;
  return marks.filter((mark) => {
    const at = x(mark);
    if (at - last < pixels) return false;
    last = at;
    return true;
  });
}

function ticksPath({ x, fromUs }: TimelineBarScale, writes: readonly number[]): string {
  const shown = dropOverlapping(
    writes.filter((us) => us >= fromUs),
    2,
    (us) => Math.round(x(us)),
  );
  return shown.map((us) => `M${Math.round(x(us)) + 0.5} 23v5`).join("");
}

function BandMark({
  band,
  scale,
}: {
  readonly band: LeaderBand;
  readonly scale: TimelineBarScale;
}) {
  const from = scale.x(band.fromUs);
  const width = Math.max(1, scale.x(band.toUs ?? scale.nowUs) - from);
  return (
    <g {...hueOf(band.term)}>
      <rect className="band" x={from} y={8} width={width} height={20} />
      {band.fromUs > scale.fromUs ? <path className="began" d={`M${from + 0.5} 3v28`} /> : null}
      {width > 64 ? (
        <text x={from + 7} y={20} className="band-name">
          term {band.term}
        </text>
      ) : null}
    </g>
  );
}

interface TapePaintingProps {
  readonly model: TapeModel;
  readonly scale: TimelineBarScale;
  /** The position of the displayed time on the timeline bar, in pixels. */
  readonly cursor: number;
  readonly outages: readonly ClientOutage[];
}

export function TimelineBarDrawing({ model, scale, cursor, outages }: TapePaintingProps) {
  const { fromUs, x, width } = scale;
  const lengthOf = ({ fromUs: begunUs, toUs }: LeaderBand) => x(toUs ?? scale.nowUs) - x(begunUs);
  const shownOutages = outages.filter(({ toUs }) => toUs === null || toUs > fromUs);
  const inTime = model.bands.filter(({ toUs }) => toUs === null || toUs > fromUs);
  const brief = new Set(
    dropOverlapping(
      inTime.filter((band) => lengthOf(band) < 1),
      1,
      (band) => x(band.fromUs),
    ),
  );
  const kills = dropOverlapping(
    model.kills.filter(({ atUs }) => atUs >= fromUs),
    2,
    (kill: CrashMarker) => x(kill.atUs),
  );
  return (
    <svg className="tape-paint" width={width} height={34} aria-hidden="true">
      {inTime
        .filter((band) => lengthOf(band) >= 1 || brief.has(band))
        .map((band) => (
          <BandMark key={`${band.term}.${band.fromUs}`} band={band} scale={scale} />
        ))}
      <path className="writes" d={ticksPath(scale, model.writes)} />
      {kills.map(({ nodeId, atUs }) => (
        <path key={`${nodeId}.${atUs}`} className="kill" d={`M${x(atUs) - 3} 1l6 6m0 -6l-6 6`} />
      ))}
      {shownOutages.map((outage) => {
        const from = x(Math.max(fromUs, outage.fromUs));
        const length = Math.max(2, x(outage.toUs ?? scale.nowUs) - from);
        return (
          <rect key={outage.fromUs} className="outage" x={from} y={30} width={length} height={3} />
        );
      })}
      <rect className="tape-cursor" x={cursor - 1.5} y={1} width={3} height={32} rx={1} />
    </svg>
  );
}
