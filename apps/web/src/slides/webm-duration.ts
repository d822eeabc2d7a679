/** Fills in the duration of a WebM file, which Firefox's recorder leaves at zero. */

/** The header's elements for a timestamp scale of 1 ms, and for a duration of 0 as a float64. */
const ZERO_DURATION = `\x2a\xd7\xb1\x83\x0f\x42\x40\x44\x89\x88${"\0".repeat(8)}`;
const HEADER_BYTES = 256;

/** Returns any other file unchanged. */
export async function withWebmDuration(video: Blob, durationMs: number): Promise<Blob> {
  const header = await video.slice(0, HEADER_BYTES).arrayBuffer();
  const at = String.fromCharCode(...new Uint8Array(header)).indexOf(ZERO_DURATION);
  if (at < 0) return video;
  new DataView(header).setFloat64(at + ZERO_DURATION.length - 8, durationMs);
  return new Blob([header, video.slice(HEADER_BYTES)]);
}
