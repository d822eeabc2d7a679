/**
 * Reads and writes recording files (`.jsonl.gz`). A file consists of a header line, the chunks, and
 * an index with all chunk summaries. Each part is a separate gzip member (see `gzip.ts`), so even a
 * recording of several hours opens quickly. `zcat` yields JSON lines: each chunk is a `view` line
 * followed by its observations.
 */
import { crc32c } from "@raftarium/bytes";
import { EMPTY_VIEW, type Chunk, type ClusterView, type Observation } from "@raftarium/observer";
import {
  compressChunkSync,
  decompressChunk,
  type ChunkSummary,
  type CompressedChunk,
} from "./chunk.ts";
import {
  isGzip,
  withMemberLength,
  splitGzipMembers,
  compressText,
  decompressBytes,
  decompressText,
  type GzipMembers,
} from "./gzip.ts";
import { parseObservationLines } from "./lines.ts";
import { parseRecordedJson } from "./recorded-json.ts";
import {
  MISSING_INDEX,
  RETRY_HINT,
  RECORDING_VERSION,
  RecordingError,
  checkRecordingVersion,
} from "./recording-error.ts";

export { RecordingError };

export const RECORDING_NAME = "raftarium.jsonl.gz";

interface Header {
  readonly raftarium: "recording";
  readonly version: number;
  /** The origin of displayed times, in microseconds. */
  readonly begunUs: number;
}

type IndexEntry = ChunkSummary & { readonly checksum: number };

interface Index {
  readonly chunks: readonly IndexEntry[];
}

/** A recording that was loaded from a file. */
export interface SavedRecording {
  /**
   * The origin of displayed times, or null if the file has none, in which case the first
   * observation's time applies.
   */
  readonly begunUs: number | null;
  /** The compressed chunks that precede the cluster view `start`. */
  readonly chunks: readonly CompressedChunk[];
  readonly start: ClusterView;
  /** The observations after `start`. */
  readonly observations: readonly Observation[];
}

/** Returns the parts of a recording file, in order. */
export async function recordingFile(
  chunks: readonly CompressedChunk[],
  begunUs: number,
): Promise<readonly Uint8Array<ArrayBuffer>[]> {
  return [
    await compressText(headerText(begunUs)),
    ...chunks.map(({ bytes }) => bytes),
    await compressText(indexText(chunks.map(toIndexEntry))),
  ];
}

/**
 * Creates a streaming writer that passes each part of a recording file to `write` without retaining
 * it.
 * @param gzip compresses text into a gzip file.
 */
export function createFileWriter(
  begunUs: number,
  gzip: (text: string) => Uint8Array,
  write: (part: Uint8Array<ArrayBuffer>) => void,
) {
  const compress = (text: string) => withMemberLength(gzip(text));
  const chunks: IndexEntry[] = [];
  write(compress(headerText(begunUs)));
  return {
    /** Writes a complete chunk. */
    take: (chunk: Chunk): void => {
      const compressed = compressChunkSync(chunk, compress);
      chunks.push(toIndexEntry(compressed));
      write(compressed.bytes);
    },
    end: (): void => write(compress(indexText(chunks))),
  };
}

function headerText(begunUs: number): string {
  const header: Header = { raftarium: "recording", version: RECORDING_VERSION, begunUs };
  return `${JSON.stringify(header)}\n`;
}

function indexText(chunks: readonly IndexEntry[]): string {
  const index: Index = { chunks };
  return `${JSON.stringify(index)}\n`;
}

function toIndexEntry({ summary, bytes }: CompressedChunk): IndexEntry {
  return { ...summary, checksum: crc32c(bytes) };
}

/**
 * Opens a recording in compressed or plain-text form.
 * @param decompressCount given the number of chunks, returns how many of the last ones to
 *   decompress into observations.
 * @throws RecordingError if the file is invalid. The message says what to do.
 */
export async function openRecording(
  bytes: Uint8Array<ArrayBuffer>,
  decompressCount: (chunkCount: number) => number = () => 1,
): Promise<SavedRecording> {
  if (!isGzip(bytes)) return fromLines(parseObservationLines(bytes));
  const found = splitGzipMembers(bytes);
  if (found === null) return fromLines(parseObservationLines(await decompressPlainGzip(bytes)));
  const { begunUs, chunks } = await chunksOf(found);
  const compressed = chunks.slice(0, Math.max(0, chunks.length - decompressCount(chunks.length)));
  const opened = await Promise.all(chunks.slice(compressed.length).map(decompressChunk));
  return {
    begunUs,
    chunks: compressed,
    start: opened[0]?.keyframe ?? EMPTY_VIEW,
    observations: opened.flatMap((chunk) => chunk.observations),
  };
}

function fromLines(observations: readonly Observation[]): SavedRecording {
  return { begunUs: null, chunks: [], start: EMPTY_VIEW, observations };
}

/** Decompresses a gzip file that another program created. */
async function decompressPlainGzip(bytes: Uint8Array<ArrayBuffer>): Promise<Uint8Array> {
  try {
    return await decompressBytes(bytes);
  } catch (error) {
    if (error instanceof RangeError) throw new RecordingError(error.message);
    throw new RecordingError(`its gzip data are damaged or cut off; ${RETRY_HINT}`);
  }
}

async function chunksOf({ members, rest }: GzipMembers): Promise<{
  readonly begunUs: number;
  readonly chunks: readonly CompressedChunk[];
}> {
  const { version, begunUs } = (await jsonOf(members[0])) as Partial<Header>;
  if (version === undefined) throw new RecordingError(`its first line is damaged; ${RETRY_HINT}`);
  checkRecordingVersion(version);
  const { chunks: summaries } = (await jsonOf(members.at(-1))) as Partial<Index>;
  if (summaries === undefined || rest.length > 0) throw new RecordingError(MISSING_INDEX);
  const chunks = members.slice(1, -1);
  const isIntact =
    chunks.length === summaries.length &&
    summaries.every(({ checksum }, at) => crc32c(chunks[at] ?? new Uint8Array()) === checksum);
  if (!isIntact) {
    throw new RecordingError(
      `expected ${summaries.length} whole parts, got damaged ones; ${RETRY_HINT}`,
    );
  }
  return {
    begunUs: begunUs ?? 0,
    chunks: summaries.map((listed, at) => {
      const { checksum: _, ...summary } = listed;
      return { summary, bytes: chunks[at] ?? new Uint8Array() };
    }),
  };
}

/** Parses a gzip member as JSON. Returns an empty object if the member is missing or corrupt. */
async function jsonOf(member: Uint8Array<ArrayBuffer> | undefined): Promise<object> {
  if (member === undefined) return {};
  try {
    return parseRecordedJson(await decompressText(member)) as object;
  } catch {
    return {};
  }
}
