/**
 * A running hash of everything that happened in a run: two runs of one seed must agree on it. Two
 * 32-bit lanes; not cryptographic, it only has to notice differences.
 */
export class Trace {
  #left = 0x811c9dc5 | 0;
  #right = 0x9747b28c | 0;

  note(kind: number, a: number, b: number, c: number): void {
    this.#add(kind);
    this.#add(a);
    this.#add(b);
    this.#add(c);
  }

  /** Of large numbers only the low 32 bits, which is what `| 0` leaves. */
  #add(value: number): void {
    const left = Math.imul(this.#left ^ (value | 0), 0x01000193);
    this.#left = left ^ (left >>> 15);
    const right = Math.imul(this.#right ^ (value | 0), 0x85ebca6b);
    this.#right = (right << 13) | (right >>> 19);
  }

  /** 16 hexadecimal digits. */
  digest(): string {
    return hex(this.#left) + hex(this.#right);
  }
}

/** A number from bytes: equal for equal bytes, hardly ever otherwise. */
export function fingerprintOf(data: Uint8Array): number {
  let low = 0x811c9dc5 | 0;
  let high = data.length | 0;
  for (let index = 0; index < data.length; index += 1) {
    low = Math.imul(low ^ data[index]!, 0x01000193);
    high = (Math.imul(high, 31) + data[index]!) | 0;
  }
  // 53 bits: safe as an integer.
  return (low >>> 0) + (high & 0x1f_ffff) * 0x1_0000_0000;
}

function hex(value: number): string {
  return (value >>> 0).toString(16).padStart(8, "0");
}
