/**
 * In-memory recordings of long runs. File support is a separate entry point,
 * `@raftarium/recording/file`, because few callers need it at startup.
 */
export {
  compressChunk,
  decompressChunk,
  type ChunkSummary,
  type CompressedChunk,
} from "./chunk.ts";
export type { Playback } from "./playback.ts";
export { createRecording, type Recording } from "./recording.ts";
export { createChunkLoader, type StoredChunk } from "./stored-chunk.ts";
