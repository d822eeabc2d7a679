/**
 * Detects streams that have stopped receiving data. Time is counted in checks instead of read from
 * a clock, so that a long suspension of this process counts as one check and does not make its
 * peers look dead.
 */

/** A stream is suspected dead after at least this many consecutive silent checks. */
export const CHECKS_MIN = 4;

/**
 * A stream whose liveness can be probed. Any received byte counts, including ping acknowledgements.
 */
export interface PingableStream {
  readonly receivedBytes: number;
  ping(): void;
}

/** An upper bound on the size of a ping acknowledgement, including framing. */
const PING_ACK_BYTES_MAX = 32;
/**
 * An idle stream is pinged again only after this many checks, because each ping wakes both
 * processes.
 */
const IDLE_CHECKS = CHECKS_MIN - 1;

export class SilenceDetector {
  readonly #stream: PingableStream;
  #receivedBytes = 0;
  /** The number of checks to skip after a ping acknowledgement before data is expected again. */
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

/** The highest silence limit, about ten seconds with the default timeouts. */
const CHECKS_MAX = 16 * CHECKS_MIN;
/**
 * Each successful check multiplies a raised limit by this factor, which halves it in about 20
 * seconds.
 */
const DECAY_FACTOR = 0.995;

/**
 * An adaptive limit on the number of silent checks before a stream counts as dead. On a slow link a
 * ping may queue behind a snapshot chunk, so a peer that proved to be merely slow is allowed twice
 * the time that it took.
 */
export class SilenceLimit {
  checks = CHECKS_MIN;
  /** True if no connection attempt has failed since the stream last received data. */
  isPathUp = true;

  onActivity(): void {
    this.isPathUp = true;
    this.checks = Math.max(CHECKS_MIN, this.checks * DECAY_FACTOR);
  }

  /**
   * Raises the limit after a stream that was presumed dead responded after `silentChecks` checks.
   */
  onSlowResponse(silentChecks: number): void {
    this.checks = Math.min(Math.max(this.checks, 2 * silentChecks), CHECKS_MAX);
  }

  /**
   * Resets the limit after a failed connection attempt, which shows that the link is down and not
   * merely slow.
   */
  onConnectFailed(): void {
    this.isPathUp = false;
    this.checks = CHECKS_MIN;
  }
}
