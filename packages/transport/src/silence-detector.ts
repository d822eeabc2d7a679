/**
 * Detects streams that have stopped receiving data. Time is counted in checks instead of read from
 * a clock, so that a long suspension of this process counts as one check and does not make its
 * peers look dead.
 */

/**
 * The minimum number of consecutive liveness checks without new data before a stream is suspected
 * dead.
 */
export const SILENT_CHECKS_MIN = 4;

/**
 * A stream whose liveness can be probed. Any received byte counts, including ping acknowledgments.
 */
export interface PingableStream {
  readonly receivedBytes: number;
  ping(): void;
}

/** An upper bound on the size of a ping acknowledgment, including framing. */
const PING_ACK_BYTES_MAX = 32;
/**
 * An idle stream is pinged again only after this many liveness checks, because each ping wakes both
 * processes.
 */
const IDLE_CHECKS = SILENT_CHECKS_MIN - 1;

export class SilenceDetector {
  readonly #stream: PingableStream;
  #receivedBytes = 0;
  /**
   * After a ping is acknowledged, the number of liveness checks to skip before data is expected
   * again.
   */
  #idleChecks = 0;
  /** The number of consecutive checks at which data was expected but none had arrived. */
  silentChecks = 0;

  constructor(stream: PingableStream) {
    this.#stream = stream;
  }

  check(): void {
    const { receivedBytes } = this.#stream;
    const newBytes = receivedBytes - this.#receivedBytes;
    this.#receivedBytes = receivedBytes;
    if (newBytes > 0) {
      this.silentChecks = 0;
      // A stream that carries traffic needs no pings, but is pinged as soon as the traffic stops.
      this.#idleChecks = newBytes <= PING_ACK_BYTES_MAX ? IDLE_CHECKS : 0;
      return;
    }
    if (this.#idleChecks === 0) this.silentChecks += 1;
    else this.#idleChecks -= 1;
    if (this.#idleChecks === 0) this.#stream.ping();
  }
}

/**
 * The maximum number of liveness checks without new data before a stream counts as dead. This is
 * about ten seconds with the default timeouts.
 */
const CHECKS_MAX = 16 * SILENT_CHECKS_MIN;
/**
 * After the silence limit has been raised, each successful liveness check multiplies the limit by
 * this factor. The limit then halves in about 20 seconds.
 */
const DECAY_FACTOR = 0.995;

/**
 * An adaptive limit on how many liveness checks may find no new data before a stream counts as
 * dead. On a slow link, a ping may queue behind a snapshot chunk. So if a peer turns out to be slow
 * rather than dead, the limit rises to twice the observed delay.
 */
export class SilenceLimit {
  checks = SILENT_CHECKS_MIN;
  /** True if no connection attempt has failed since the stream last received data. */
  isPathUp = true;

  onActivity(): void {
    this.isPathUp = true;
    this.checks = Math.max(SILENT_CHECKS_MIN, this.checks * DECAY_FACTOR);
  }

  /**
   * Raises the silence limit when a stream that was presumed dead responds after all.
   * `silentChecks` is the number of liveness checks for which the stream was silent.
   */
  onSlowResponse(silentChecks: number): void {
    this.checks = Math.min(Math.max(this.checks, 2 * silentChecks), CHECKS_MAX);
  }

  /**
   * Resets the silence limit after a failed connection attempt, because the failure shows that the
   * link is down and not merely slow.
   */
  onConnectFailed(): void {
    this.isPathUp = false;
    this.checks = SILENT_CHECKS_MIN;
  }
}
