/** A rate limiter for logs that allows each distinct message once per minute. */

const REPEAT_INTERVAL_MS = 60_000;
/**
 * The maximum number of keys, and of messages per key, that the rate limiter remembers. A limit is
 * needed because remote peers control both.
 */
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

  /** Forgets the messages logged for this key, so that the next one is logged immediately. */
  forget(key: Key): void {
    this.#loggedAtMs.delete(key);
  }
}
