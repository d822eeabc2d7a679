/** Loads the code for compression at its first use, because the web UI's first screen needs none. */
import type * as chunk from "./chunk.ts";

export const compressChunk: typeof chunk.compressChunk = async (...args) =>
  (await import("./chunk.ts")).compressChunk(...args);

export const decompressChunk: typeof chunk.decompressChunk = async (...args) =>
  (await import("./chunk.ts")).decompressChunk(...args);
