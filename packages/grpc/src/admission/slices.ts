/** Divides the bytes of a connection into slices that each take a few milliseconds to parse. */

export interface Slicer {
  /** Returns the length of the next slice at the start of `bytes`. */
  next(bytes: Buffer): number;
  /** The cost of the last slice, as a fraction of the most that one may cost. */
  readonly fullness: number;
}

/** This many bytes hold at most about 100 pipelined requests. */
export const HTTP1_SLICE_BYTES = 4096;
/** A small call takes two frames. */
export const HTTP2_SLICE_FRAMES = 160;
const HTTP2_SLICE_BYTES = 32 * 1024;

/** The sizes of the client's fixed preface and of a frame's header (RFC 9113, sections 3.4 and 4.1). */
const PREFACE_BYTES = 24;
const HEADER_BYTES = 9;
const LENGTH_BYTES = 3;

export class Http1Slicer implements Slicer {
  fullness = 0;

  next({ length }: Buffer): number {
    this.fullness = Math.min(1, length / HTTP1_SLICE_BYTES);
    return Math.min(length, HTTP1_SLICE_BYTES);
  }
}

/** Counts frames, because their number decides the cost. Of each frame, it reads only the length. */
export class Http2Slicer implements Slicer {
  fullness = 0;
  /** The number of bytes before the next frame. */
  #skippedBytes = PREFACE_BYTES;
  /** The part of the next frame's length that has been read, and its size. */
  #length = 0;
  #lengthBytes = 0;

  next(bytes: Buffer): number {
    const end = Math.min(bytes.length, HTTP2_SLICE_BYTES);
    let at = this.#skippedBytes;
    let frameCount = 0;
    while (at < end && frameCount < HTTP2_SLICE_FRAMES) {
      this.#length = 256 * this.#length + bytes[at]!;
      this.#lengthBytes += 1;
      at += 1;
      if (this.#lengthBytes < LENGTH_BYTES) continue;
      at += HEADER_BYTES - LENGTH_BYTES + this.#length;
      this.#length = 0;
      this.#lengthBytes = 0;
      frameCount += 1;
    }
    this.#skippedBytes = Math.max(0, at - end);
    this.fullness = frameCount / HTTP2_SLICE_FRAMES;
    return Math.min(at, end);
  }
}
