/**
 * Congestion control for large writes at the leader. If they arrive faster than its links carry them,
 * they queue up without end, and small writes, reads and lease renewals time out behind them. An
 * election is no remedy, because no node can tell a slow leader from a slow network.
 */
import type { ServiceHost } from "./host.ts";

/** Smaller writes never wait. */
const LARGE_WRITE_BYTES_MIN = 16 * 1024;
/** The window grows while writes take less than this share of the request timeout. A read queues twice. */
const PROMPT_SHARE = 0.25;

export class LargeWriteWindow {
  readonly #host: Pick<ServiceHost, "loop" | "requestTimeoutMs">;
  /** The large writes that were proposed and have no outcome yet, oldest first. */
  readonly #pending = new Set<{ readonly sinceMs: number }>();
  #pendingBytes = 0;
  /** A write waits while more bytes are pending. There is no limit until a write has timed out. */
  #windowBytes = Infinity;

  constructor(host: Pick<ServiceHost, "loop" | "requestTimeoutMs">) {
    this.#host = host;
  }

  /** Returns a function to call at the write's outcome, or null if the write has to wait. */
  admit(bytes: number): ((isApplied: boolean) => void) | null {
    if (bytes < LARGE_WRITE_BYTES_MIN) return ignore;
    const { loop, requestTimeoutMs } = this.#host;
    const write = { sinceMs: loop.nowMs() };
    const [oldest = write] = this.#pending;
    if (write.sinceMs - oldest.sinceMs > requestTimeoutMs()) this.#windowBytes = 0;
    if (this.#pendingBytes > this.#windowBytes) return null;
    this.#pending.add(write);
    this.#pendingBytes += bytes;
    return (isApplied) => {
      this.#pending.delete(write);
      this.#pendingBytes -= bytes;
      const isPrompt = loop.nowMs() - write.sinceMs < PROMPT_SHARE * requestTimeoutMs();
      if (isApplied && isPrompt) this.#windowBytes += bytes;
    };
  }
}

function ignore(): void {}
