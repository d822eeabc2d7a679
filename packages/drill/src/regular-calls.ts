/** Learns which calls a client makes regularly, and checks that they continue after a failure. */
import {
  REACTION_WINDOW_US,
  SECOND_US,
  availableUsSince,
  formatUsAsSeconds,
  recoveryTimeoutFor,
} from "./concern.ts";
import type { ClientSituation, Concern, Moment } from "./concern.ts";

/** A regular caller has called in at least this many seconds after its first. */
const REGULAR_SECONDS_MIN = 2;
/** The pause after which a client no longer counts as calling regularly. */
export const REGULAR_PAUSE_US_MAX = 12 * SECOND_US;
/** Regular calls belong to the steady state once they have lasted this long. */
const POLLING_US_MIN = 8 * SECOND_US;

/** The timing of a series of successful calls. */
export class CallSeries {
  firstAtUs = Infinity;
  last: Moment = { atUs: -Infinity, clockUs: 0 };
  /** The longest pause, not counting pauses that a failure may have caused. */
  usualPauseUs = 0;
  /** The longest pause. The caller may reset it. */
  longestPauseUs = 0;
  activeSeconds = 0;

  add(now: Moment, disturbedAtUs: number): void {
    const { atUs } = this.last;
    const pauseUs = now.atUs - atUs;
    // A frozen node reports its last calls when it resumes, and they do not begin a pause.
    if (pauseUs < 0) return;
    if (Number.isFinite(pauseUs)) {
      this.longestPauseUs = Math.max(this.longestPauseUs, pauseUs);
      if (disturbedAtUs + REACTION_WINDOW_US < atUs)
        this.usualPauseUs = Math.max(this.usualPauseUs, pauseUs);
      if (Math.floor(now.atUs / SECOND_US) > atUs / SECOND_US) this.activeSeconds += 1;
    } else this.firstAtUs = now.atUs;
    this.last = now;
  }

  /** Returns true if the calls have come steadily, without long pauses. */
  isRegular(nowUs: number, secondsMin = REGULAR_SECONDS_MIN): boolean {
    const isRecent = nowUs - this.last.atUs <= 1.5 * this.usualPauseUs + SECOND_US;
    return (
      isRecent && this.activeSeconds >= secondsMin && this.usualPauseUs <= REGULAR_PAUSE_US_MAX
    );
  }
}

/** Follows either the reads or the writes of a client. */
export class RegularCalls {
  readonly kind: "read" | "write";
  /** True while these calls belong to the steady state. */
  isExpected = false;
  #series = new CallSeries();
  /** True if the calls began without a working watch or lease, for which they may stand in. */
  #isSubstitute = true;
  #isStreaming = false;

  constructor(kind: "read" | "write") {
    this.kind = kind;
  }

  /** @param notifiedAtUs the time of the client's last watch event. */
  add(now: Moment, disturbedAtUs: number, notifiedAtUs: number, hasStreams: boolean): void {
    // A client with streams also calls in reaction to failures and events, which is no schedule.
    const promptedAtUs = Math.max(disturbedAtUs + REACTION_WINDOW_US, notifiedAtUs);
    const { atUs } = this.#series.last;
    const isNew = now.atUs - atUs > REGULAR_PAUSE_US_MAX || (hasStreams && promptedAtUs > atUs);
    if (isNew && !this.isExpected) this.reset();
    const series = this.#series;
    series.add(now, disturbedAtUs);
    this.isExpected ||=
      now.atUs - series.firstAtUs >= POLLING_US_MIN &&
      series.isRegular(now.atUs, REGULAR_SECONDS_MIN + Number(hasStreams));
  }

  /** Records whether the client has watches or leases, and none of them is broken. */
  setStreaming(isStreaming: boolean): void {
    this.#isStreaming = isStreaming;
    if (isStreaming && this.#isSubstitute) this.reset();
  }

  reset(): void {
    this.#series = new CallSeries();
    this.isExpected = false;
    this.#isSubstitute = !this.#isStreaming;
  }

  /** Returns true if the calls look regular, but have not lasted long enough to be expected. */
  isEmerging(nowUs: number): boolean {
    return !this.isExpected && this.#series.isRegular(nowUs, 1);
  }

  /** Returns true if the client has yet to show that the calls continue after a failure. */
  isUnconfirmed(disturbedAtUs: number): boolean {
    const { last, usualPauseUs } = this.#series;
    return this.isExpected && last.atUs < disturbedAtUs + 2 * usualPauseUs + SECOND_US;
  }

  /** Returns a concern if the calls have stopped since a failure. They may stop at any other time. */
  concern(situation: ClientSituation, disturbedAtUs: number): Concern | null {
    if (this.#series.isRegular(situation.now.atUs)) return null;
    this.isExpected = this.isUnconfirmed(disturbedAtUs);
    if (!this.isExpected) return null;
    const { last, usualPauseUs } = this.#series;
    const [id, waitedUs] = ["calls-not-resumed", availableUsSince(last, situation)];
    return {
      id,
      kind: "calls-not-resumed",
      awaited: `the program's next ${this.kind}`,
      summary: `the program's regular ${this.kind}s stopped and did not resume within ${formatUsAsSeconds(waitedUs)}`,
      evidence: [
        `Before the failure, the program had made a ${this.kind} at least every ${formatUsAsSeconds(Math.max(usualPauseUs, SECOND_US / 10))}.`,
        `For ${formatUsAsSeconds(waitedUs)} while the cluster was available, it kept running and made no successful ${this.kind}.`,
      ],
      atUs: last.atUs,
      waitedUs,
      timeoutUs: recoveryTimeoutFor(id, situation) + usualPauseUs,
      doubt: null,
      dismiss: () => this.reset(),
    };
  }
}
