/**
 * Downsamples the old part of a recording. Two chunks are merged into one that keeps the first
 * keyframe and only the important observations, such as changes of leader, health and links.
 */
import {
  downsampleAvailability,
  joinTapes,
  type Chunk,
  type ClusterView,
  type Observation,
  type ObservationKind,
} from "@raftarium/observer";
import type { FeedLine } from "@raftarium/narration";
import {
  compressChunkBytes,
  decompressChunk,
  type ChunkSummary,
  type CompressedChunk,
} from "./chunk.ts";

/** The high-volume observation kinds, which downsampling drops. */
const HIGH_VOLUME_KINDS: ReadonlySet<ObservationKind> = new Set<ObservationKind>([
  "message-sent",
  "message-arriving",
  "message-received",
  "message-dropped",
  "messages-omitted",
  "heartbeats-omitted",
  "connection-changed",
  "timer-changed",
  "progress-changed",
  "log-appended",
  "entries-omitted",
  "log-truncated",
  "log-compacted",
  "durable-advanced",
  "commit-advanced",
  "applied",
  "timer-fired",
  "snapshot-transfer",
  "read-confirmed",
  "request-started",
  "request-forwarded",
  "request-proposed",
  "request-finished",
  "request-canceled",
  "requests-omitted",
  "watcher-notified",
  "client-event",
  "steady-put-finished",
]);

const LINES_MAX = 100;
/** The number of pairs that are merged at once, and are therefore in memory uncompressed. */
const PAIRS_MAX = 8;

/**
 * Removes messages and timers from a cluster view. Downsampling drops the observations that update
 * them, so they would otherwise appear stuck.
 */
function withoutTransientState(view: ClusterView): ClusterView {
  const nodes = view.nodes.map((node) => {
    const { lastSequence: _, ...rest } = node;
    return { ...rest, timer: null };
  });
  return { ...view, nodes, messages: new Map() };
}

function mergedChunk(first: Chunk, second: Chunk): Chunk {
  const observations = [...first.observations, ...second.observations]
    .filter(({ body }) => !HIGH_VOLUME_KINDS.has(body.kind))
    // Reset the sequence numbers, so that replay does not count the dropped observations as lost.
    .map((observation): Observation => ({ ...observation, sequence: 0 }));
  return { keyframe: withoutTransientState(first.keyframe), observations };
}

function isImportant({ tone }: FeedLine): boolean {
  return tone === "plain" || tone === "broken";
}

function mergedSummary(first: ChunkSummary, second: ChunkSummary): ChunkSummary {
  return {
    fromCount: first.fromCount,
    count: first.count + second.count,
    fromUs: first.fromUs,
    toUs: second.toUs,
    tape: joinTapes([first.tape, second.tape]),
    lines: [...second.lines, ...first.lines].filter(isImportant).slice(0, LINES_MAX),
    ...(first.story &&
      second.story && {
        story: {
          lines: [...first.story.lines, ...second.story.lines].slice(-LINES_MAX),
          requests: [...first.story.requests, ...second.story.requests].slice(-LINES_MAX),
        },
      }),
    availability: downsampleAvailability(
      [first, second].flatMap(({ availability = [] }) => availability),
    ),
    thinnedTimes: Math.max(downsampleCountOf(first), downsampleCountOf(second)) + 1,
  };
}

function downsampleCountOf({ thinnedTimes = 0 }: ChunkSummary): number {
  return thinnedTimes;
}

export interface DownsampleResult {
  /** The chunk that replaces the adjacent chunks `first` and `second`. */
  readonly merged: CompressedChunk;
  readonly first: CompressedChunk;
  readonly second: CompressedChunk;
}

/**
 * Merges adjacent chunks in the older half of the recording, choosing pairs that have been
 * downsampled least often. A larger excess merges more pairs at once, in order to catch up.
 */
export function downsampleOnce(
  chunks: readonly CompressedChunk[],
  excessBytes: number,
): Promise<readonly DownsampleResult[]> {
  const older = chunks.slice(0, Math.ceil(chunks.length / 2));
  const times = older.map(({ summary }, at) =>
    Math.max(downsampleCountOf(summary), downsampleCountOf(chunks[at + 1]?.summary ?? summary)),
  );
  const timesMin = Math.min(...times);
  const merges: Promise<DownsampleResult>[] = [];
  let at = times.indexOf(timesMin);
  let leftBytes = excessBytes;
  while (leftBytes > 0 && merges.length < PAIRS_MAX) {
    const [first, second] = [chunks[at], chunks[at + 1]];
    if (first === undefined || second === undefined) break;
    merges.push(mergePair(first, second));
    leftBytes -= first.bytes.length + second.bytes.length;
    at = times.indexOf(timesMin, at + 2);
  }
  return Promise.all(merges);
}

async function mergePair(
  first: CompressedChunk,
  second: CompressedChunk,
): Promise<DownsampleResult> {
  const [one, other] = await Promise.all([decompressChunk(first), decompressChunk(second)]);
  const bytes = await compressChunkBytes(mergedChunk(one, other));
  const merged = { summary: mergedSummary(first.summary, second.summary), bytes };
  return { merged, first, second };
}
