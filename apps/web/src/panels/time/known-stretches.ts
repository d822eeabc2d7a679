/**
 * Builds and caches the time diagram's data for each recording chunk. The work is spread over
 * frames, so that no frame is delayed.
 */
import { createOpener } from "@raftarium/recording";
import { createStretch, type Stretch, type StretchBuilder } from "@raftarium/scene/time";
import type { PageRecording } from "../../state/recording.ts";

interface Known {
  readonly builder: StretchBuilder;
  /** The number of the chunk's observations processed so far. */
  taken: number;
}

export interface InSight {
  readonly stretches: readonly Stretch[];
  /** True while more data for the range is being decompressed or processed. */
  readonly isComing: boolean;
  /** A counter that increases whenever data is added. */
  readonly version: number;
}

/** Maximum number of chunks in one range, which is about 200,000 observations. */
const STRETCHES_MAX = 100;
const SLICE_MS = 4;
/**
 * Maximum number of chunks decompressed at once. With more, the opener's cache would evict the
 * first before it is processed.
 */
const COMING_MAX = 3;
/** Number of observations processed between deadline checks. */
const AT_ONCE = 100;

export function createKnownStretches() {
  let recording: PageRecording | null = null;
  let open = createOpener();
  let known = new Map<number, Known>();
  let version = 0;

  /** Processes a chunk until `untilMs`, and returns true if it is complete. */
  function collect(stored: ReturnType<PageRecording["between"]>[number], untilMs: number): boolean {
    const found = known.get(stored.fromCount);
    const count = stored.chunk?.observations.length ?? stored.packed?.summary.count ?? 0;
    if (found !== undefined && found.taken >= count) return true;
    const chunk = performance.now() < untilMs ? open(stored) : null;
    if (chunk === null) return false;
    const it = found ?? { builder: createStretch(chunk.keyframe), taken: 0 };
    known.set(stored.fromCount, it);
    while (it.taken < chunk.observations.length) {
      if (it.taken % AT_ONCE === 0 && performance.now() > untilMs) return false;
      const observation = chunk.observations[it.taken];
      if (observation !== undefined) it.builder.take(observation);
      it.taken += 1;
      version += 1;
    }
    return true;
  }

  return {
    between(of: PageRecording, fromUs: number, toUs: number): InSight {
      if (of !== recording) {
        [recording, open, known] = [of, createOpener(), new Map()];
        version += 1;
      }
      const places = of.between(fromUs, toUs).slice(-STRETCHES_MAX);
      const untilMs = performance.now() + SLICE_MS;
      // Process the newest chunks first, because users look there first.
      let comingCount = 0;
      for (const stored of places.toReversed()) {
        if (!collect(stored, untilMs)) comingCount += 1;
        if (comingCount === COMING_MAX) break;
      }
      const isComing = comingCount > 0;
      const stretches = places.flatMap(({ fromCount }) => known.get(fromCount)?.builder ?? []);
      for (const fromCount of known.keys()) {
        if (known.size <= 2 * STRETCHES_MAX) break;
        if (!places.some((stored) => stored.fromCount === fromCount)) known.delete(fromCount);
      }
      return { stretches, isComing, version };
    },
  };
}
