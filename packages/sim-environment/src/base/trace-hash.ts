/** Hashes the events of a run to verify determinism, and fingerprints byte strings. */

/**
 * A running hash of the events of a run. Two runs of the same seed must produce the same hash. It
 * has two 32-bit lanes and is not cryptographic, because it only needs to detect differences.
 */
export class TraceHash {
  #left = 0x811c9dc5 | 0;
  #right = 0x9747b28c | 0;

  record(kind: number, a: number, b: number, c: number): void {
    this.#add(kind);
    this.#add(a);
    this.#add(b);
    this.#add(c);
  }

  /** Mixes the low 32 bits of `value` into both halves of the hash. */
  #add(value: number): void {
    const left = Math.imul(this.#left ^ (value | 0), 0x01000193);
    this.#left = left ^ (left >>> 15);
    const right = Math.imul(this.#right ^ (value | 0), 0x85ebca6b);
    this.#right = (right << 13) | (right >>> 19);
  }

  /** Returns the hash as 16 hexadecimal digits. */
  digest(): string {
    return hex(this.#left) + hex(this.#right);
  }
}

/** Returns a non-cryptographic 53-bit hash of `data`. */
export function fingerprintOf(data: Uint8Array): number {
  let low = 0x811c9dc5 | 0;
  let high = data.length | 0;
  for (let index = 0; index < data.length; index += 1) {
    low = Math.imul(low ^ data[index]!, 0x01000193);
    high = (Math.imul(high, 31) + data[index]!) | 0;
  }
  // Keep 53 bits, so that the result is a safe integer.
  return (low >>> 0) + (high & 0x1f_ffff) * 0x1_0000_0000;
}

function hex(value: number): string {
  return (value >>> 0).toString(16).padStart(8, "0");
}
