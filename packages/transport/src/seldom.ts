/** A rate limiter for logs that allows each distinct message once per minute. */

const AGAIN_MS = 60_000;
/** Bounds the number of keys, and of messages per key, because remote peers control both. */
const REMEMBERED_MAX = 100;

export class Seldom<Name> {
  readonly #said = new Map<Name, Map<string, number>>();

  /** Returns true if the message should be logged now for this key, and records it as logged. */
  isDue(name: Name, text: string): boolean {
    const now = performance.now();
    const said = this.#said.get(name) ?? new Map<string, number>();
    if (now - (said.get(text) ?? -Infinity) < AGAIN_MS) return false;
    if (this.#said.size > REMEMBERED_MAX) this.#said.clear();
    if (said.size > REMEMBERED_MAX) said.clear();
    this.#said.set(name, said.set(text, now));
    return true;
  }

  /** Resets the key, so that its next message is logged immediately. */
  forget(name: Name): void {
    this.#said.delete(name);
  }
}
