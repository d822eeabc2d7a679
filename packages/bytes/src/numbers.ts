/** Reads and writes little-endian integers in byte arrays. */

const TWO_TO_32 = 0x1_0000_0000;

export function putU32(target: Uint8Array, at: number, value: number): void {
  target[at] = value;
  target[at + 1] = value >>> 8;
  target[at + 2] = value >>> 16;
  target[at + 3] = value >>> 24;
}

export function getU32(source: Uint8Array, at: number): number {
  return (
    (source[at]! | (source[at + 1]! << 8) | (source[at + 2]! << 16) | (source[at + 3]! << 24)) >>> 0
  );
}

/** Writes a non-negative safe integer as 8 bytes. */
export function putU64(target: Uint8Array, at: number, value: number): void {
  putU32(target, at, value % TWO_TO_32);
  putU32(target, at + 4, Math.floor(value / TWO_TO_32));
}

/** Reads an 8-byte integer. Returns NaN if it exceeds `Number.MAX_SAFE_INTEGER`. */
export function getU64(source: Uint8Array, at: number): number {
  const value = getU32(source, at + 4) * TWO_TO_32 + getU32(source, at);
  return value <= Number.MAX_SAFE_INTEGER ? value : Number.NaN;
}
