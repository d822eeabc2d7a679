/**
 * Checks that a client pauses between its attempts. A slow host lowers the rate of a busy loop, so the
 * main evidence is the pause between a response and the next attempt at the same request.
 */
import type { ClientEventOf, RejectedCalls, RepeatedCalls } from "@raftarium/observer";
import {
  RECOVERY_TIMEOUT_US,
  SECOND_US,
  formatUsAsSeconds,
  type Defect,
  type Moment,
} from "./concern.ts";

const WINDOW_US = 4 * SECOND_US;
const SAMPLES_MAX = 64;
/** A request that is repeated within this time had no backoff. Few backoffs start below 10 ms. */
const PAUSE_US_MAX = 8000;
/**
 * A busy host can lengthen a busy loop's pause up to this value, and an overloaded host further.
 */
const STRETCHED_PAUSE_US_MAX = 20_000;
/**
 * A client that spends more than this share of its time in long pauses is retrying in bursts, with
 * a backoff.
 */
const IDLE_SHARE_MAX = 0.6;
/** A loop below this rate does no harm, whatever its pauses. */
const LOOP_PER_SECOND_MIN = 15;
/**
 * The rate of rejected calls that counts as a busy loop even if their requests differ. etcd's Go
 * client retries one read up to 80 times per second.
 */
const BUSY_PER_SECOND = 200;
/** The limit for watch requests alone is lower, because libraries retry them more slowly. */
const BUSY_WATCHES_PER_SECOND = 70;
/** The rate at which a client with backoff may retry each of its watches and leases. */
const RETRIES_PER_SECOND = 10;
/** Rejected calls must continue this long to count as a loop, because many can time out at once. */
const REJECTED_LOOP_US_MIN = 2.5 * SECOND_US;
/** Successful calls must continue this long to count as a loop, because they may be a backlog. */
const SUCCESSFUL_LOOP_US_MIN = 10 * SECOND_US;
/** etcd's Go client retries all other methods by itself, in rounds that have no pause within them. */
const NOT_RETRIED_BY_GO = new Set(["Watch", "Put", "Txn", "DeleteRange"]);

/** The time for which a process may wait for each other process that competes for its core. */
const TIME_SLICE_US = 4000;

/** Returns the longest pause that a busy loop may show, given the load average per core. */
export function busyLoopPauseUsMax(load: number): number {
  return load <= 1 ? 0 : Math.max(STRETCHED_PAUSE_US_MAX, load * TIME_SLICE_US);
}

export interface LoopContext {
  readonly nodeId: number;
  /** The numbers of the client's watches and leases, which it retries separately. */
  readonly watchCount: number;
  readonly leaseCount: number;
  readonly usesGrpcGo: boolean;
  /** The last time at which a failure could have affected the client. */
  readonly disturbedAtUs: number;
}

interface Sample extends ClientEventOf<"calls"> {
  readonly atUs: number;
  readonly nodeId: number;
}

/** The repeats of one request in the recent samples of all nodes. */
interface Repeats extends Pick<RepeatedCalls, "method" | "code" | "pauseUs"> {
  readonly perSecond: number;
  readonly fromUs: number;
  /** True if the client spends most of its time in long pauses. */
  readonly isIdle: boolean;
}

function sum<Item>(items: readonly Item[], of: (item: Item) => number): number {
  return items.reduce((total, item) => total + of(item), 0);
}

const countOf = (calls: readonly RejectedCalls[]): number => sum(calls, ({ count }) => count);

export class LoopDetector {
  /**
   * The shortest pause between repeats of a request that continued for long but was not reported.
   * On a slow enough host, such a repetition could be a busy loop. The caller may reset this value.
   */
  shortestPauseUs = Infinity;
  #repetition = { sinceUs: 0, atUs: -Infinity };
  #samples: Sample[] = [];
  /**
   * Baselines from outside failures: the most successful calls in one window, and
   * (`#healthyPerSecond`) the highest rate of one request.
   */
  #okCountMax = 0;
  #healthyPerSecond = 0;
  #loop: { readonly sinceUs: number; readonly atUs: number; readonly isRejected: boolean } | null =
    null;
  readonly #report: (subject: string, defect: Defect) => void;

  constructor(report: (subject: string, defect: Defect) => void) {
    this.#report = report;
  }

  /** Returns true if the client is in a loop that has not yet lasted long enough to be a finding. */
  isLooping({ atUs }: Moment): boolean {
    return this.#loop !== null && atUs - this.#loop.atUs < WINDOW_US / 2;
  }

  /** Returns the most frequent kind of the calls that were rejected most recently. */
  rejections(): RejectedCalls | undefined {
    return this.#samples
      .flatMap(({ rejected }) => rejected)
      .toSorted((a, b) => b.count - a.count)[0];
  }

  counted(event: ClientEventOf<"calls">, now: Moment, context: LoopContext): void {
    const recent = this.#samples.filter(({ atUs }) => now.atUs - atUs < WINDOW_US);
    this.#samples = [
      ...recent.slice(1 - SAMPLES_MAX),
      { ...event, atUs: now.atUs, nodeId: context.nodeId },
    ];
    const defect = this.#checkPauses(now, context) ?? this.#checkRate(now, context);
    if (defect === null) return;
    [this.#samples, this.#loop] = [[], null];
    this.#report("", defect);
  }

  /** Describes the request that the latest sample repeats, if there is one. */
  #repeats(now: Moment): Repeats | null {
    const latest = this.#samples.at(-1)!.repeated;
    if (latest === undefined) return null;
    const { method, code } = latest;
    const alike = this.#samples.filter(({ atUs, repeated }) => {
      return (
        now.atUs - atUs < WINDOW_US / 2 && repeated?.method === method && repeated.code === code
      );
    });
    const idleShare = sum(alike, (it) => it.repeated!.idleUs) / sum(alike, (it) => it.durationUs);
    const fromUs = alike[0]!.atUs - alike[0]!.durationUs;
    const perSecond = (sum(alike, (it) => it.repeated!.count) * SECOND_US) / (now.atUs - fromUs);
    // A client that rotates through the nodes calls the others during each node's pause, so divide
    // the pause by the number of nodes.
    const nodeCount = new Set(alike.map(({ nodeId }) => nodeId)).size;
    const pauseUs = Math.min(...alike.map((it) => it.repeated!.pauseUs)) / nodeCount;
    return { method, code, perSecond, pauseUs, fromUs, isIdle: idleShare > IDLE_SHARE_MAX };
  }

  #checkPauses(now: Moment, context: LoopContext): Defect | null {
    const repeats = this.#repeats(now);
    if (repeats === null) return null;
    const { method, code, perSecond, pauseUs, fromUs, isIdle } = repeats;
    const isRejected = code !== "";
    if (
      !isRejected &&
      !this.isLooping(now) &&
      fromUs - context.disturbedAtUs > RECOVERY_TIMEOUT_US
    ) {
      this.#healthyPerSecond = Math.max(this.#healthyPerSecond, perSecond);
    }
    if (context.usesGrpcGo && code === "UNAVAILABLE" && !NOT_RETRIED_BY_GO.has(method)) return null;
    const streamCount =
      method === "Watch" ? context.watchCount : method.startsWith("Lease") ? context.leaseCount : 0;
    // Ignore short pauses between long ones: they are a burst of retries, not a busy loop on a slow
    // host.
    if (perSecond > 2 * this.#healthyPerSecond && (!isIdle || pauseUs > STRETCHED_PAUSE_US_MAX)) {
      this.#noteRepetition(now, fromUs, pauseUs * Math.max(1, streamCount));
    }
    // Allow for the client's rate outside failures, which is its normal workload.
    const allowed =
      LOOP_PER_SECOND_MIN +
      RETRIES_PER_SECOND * streamCount +
      (isRejected ? 2 : 10) * this.#healthyPerSecond;
    if (isIdle || perSecond < allowed || pauseUs > STRETCHED_PAUSE_US_MAX) return null;
    const isSame = this.isLooping(now) && this.#loop!.isRejected === isRejected;
    const sinceUs = isSame ? this.#loop!.sinceUs : fromUs;
    this.#loop = { sinceUs, atUs: now.atUs, isRejected };
    const waitedUs = now.atUs - sinceUs;
    if (waitedUs < (isRejected ? REJECTED_LOOP_US_MIN : SUCCESSFUL_LOOP_US_MIN)) return null;
    // A rejected call may be retried after a short backoff. A tenfold rate of successful calls is
    // reported even with such pauses.
    if (isRejected && pauseUs > PAUSE_US_MAX) {
      this.#loop = null;
      return null;
    }
    return {
      kind: "busy-loop",
      summary: `the program ${isRejected ? "retried" : "repeated"} ${method} without a pause, at ${Math.round(perSecond)} calls per second`,
      evidence: [
        `For ${formatUsAsSeconds(waitedUs)}, the program sent the same request again about ${(pauseUs / 1000).toFixed(1)} ms after each response.`,
        isRejected
          ? `The calls failed with ${code}.`
          : "The calls succeeded, but the program had not called at such a rate before the failure.",
      ],
      atUs: sinceUs,
      waitedUs,
    };
  }

  #noteRepetition({ atUs }: Moment, fromUs: number, pauseUs: number): void {
    const isNew = atUs - this.#repetition.atUs >= WINDOW_US / 2;
    this.#repetition = { sinceUs: isNew ? fromUs : this.#repetition.sinceUs, atUs };
    if (atUs - this.#repetition.sinceUs < WINDOW_US) return;
    this.shortestPauseUs = Math.min(this.shortestPauseUs, pauseUs);
  }

  #checkRate(now: Moment, { watchCount, leaseCount }: LoopContext): Defect | null {
    const samples = this.#samples;
    const calls = samples.flatMap(({ rejected }) => rejected);
    const total = countOf(calls);
    if (total === 0)
      this.#okCountMax = Math.max(
        this.#okCountMax,
        sum(samples, (it) => it.okCount),
      );
    const rejecting = samples.filter(({ rejected }) => countOf(rejected) * 20 > total);
    const first = rejecting[0];
    if (
      first === undefined ||
      rejecting.at(-1)!.atUs - first.atUs + first.durationUs < REJECTED_LOOP_US_MIN
    )
      return null;
    const waitedUs = now.atUs - samples[0]!.atUs + samples[0]!.durationUs;
    const rateOf = (count: number): number => Math.round((count * SECOND_US) / waitedUs);
    const watchRate = rateOf(countOf(calls.filter(({ method }) => method === "Watch")));
    const isBusy =
      rateOf(total) >= BUSY_PER_SECOND + RETRIES_PER_SECOND * (watchCount + leaseCount) ||
      watchRate >= BUSY_WATCHES_PER_SECOND + RETRIES_PER_SECOND * watchCount;
    if (!isBusy || total < 2 * this.#okCountMax) return null;
    const { method, code } = this.rejections()!;
    return {
      kind: "busy-loop",
      summary: `the program retried ${method} without backoff, at ${rateOf(total)} calls per second`,
      evidence: [
        `The nodes rejected ${total} of the program's calls in ${formatUsAsSeconds(waitedUs)}.`,
        `Most of them were ${method} calls that failed with ${code}.`,
      ],
      atUs: first.atUs,
      waitedUs,
    };
  }
}
