/**
 * In-memory recordings of long runs. File support is a separate entry point,
 * `@raftarium/recording/file`, because few callers need it at startup.
 */
export type { ChunkSummary, CompressedChunk } from "./chunk.ts";
export { compressChunk, decompressChunk } from "./lazy-chunk.ts";
export type { Playback } from "./playback.ts";
export { createRecording, type Recording } from "./recording.ts";
export { createChunkLoader, type StoredChunk } from "./stored-chunk.ts";
