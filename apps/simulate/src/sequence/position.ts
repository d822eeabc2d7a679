/** Keeps a sequence's current command in shared memory, where it outlives a thread that is stopped. */

const POSITION_BYTES = 512;

export function createPosition(): SharedArrayBuffer {
  return new SharedArrayBuffer(POSITION_BYTES);
}

export function writePosition(position: SharedArrayBuffer, text: string): void {
  Buffer.from(position).fill(0).write(text);
}

/** Returns an empty string if nothing was written. */
export function readPosition(position: SharedArrayBuffer): string {
  return Buffer.from(position).toString().replaceAll("\0", "");
}
