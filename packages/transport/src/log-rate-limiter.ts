/** A rate limiter for logs that allows each distinct message once per minute. */

const REPEAT_INTERVAL_MS = 60_000;
/** Bounds the number of keys, and of messages per key, because remote peers control both. */
const REMEMBERED_MAX = 100;

export class LogRateLimiter<Key> {
  readonly #loggedAtMs = new Map<Key, Map<string, number>>();

  /** Returns true if the message should be logged now for this key, and records it as logged. */
  isDue(key: Key, text: string): boolean {
    const now = performance.now();
    const loggedAtMs = this.#loggedAtMs.get(key) ?? new Map<string, number>();
    if (now - (loggedAtMs.get(text) ?? -Infinity) < REPEAT_INTERVAL_MS) return false;
    if (this.#loggedAtMs.size > REMEMBERED_MAX) this.#loggedAtMs.clear();
    if (loggedAtMs.size > REMEMBERED_MAX) loggedAtMs.clear();
    this.#loggedAtMs.set(key, loggedAtMs.set(text, now));
    return true;
  }

  /** Resets the key, so that its next message is logged immediately. */
  forget(key: Key): void {
    this.#loggedAtMs.delete(key);
  }
}
