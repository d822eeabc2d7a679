/** Checks a client's exit and CPU time, which only the program that started it can observe. */
import { formatUsAsSeconds, type Defect } from "./concern.ts";
import { isRenewalOverdue } from "./lease-records.ts";
import type { LeaseTracker } from "./leases.ts";

export interface ClientExit {
  /** How the process ended, such as "exit code 1". */
  readonly cause: string;
  readonly atUs: number;
  /** The start of the failure that preceded the exit. */
  readonly faultAtUs: number;
}

/**
 * Returns the defect that an exit shows, or null if the client had lost a lease. Exiting is then a
 * valid reaction, since a supervisor can start the program again.
 */
export function exitDefect(
  leases: LeaseTracker,
  { cause, atUs, faultAtUs }: ClientExit,
): Defect | null {
  if (leases.leases().some((lease) => isRenewalOverdue(lease, atUs))) return null;
  if (leases.lostAtUs > leases.restoredAtUs) return null;
  if (Math.max(leases.lostAtUs, leases.overdueAtUs) >= faultAtUs) return null;
  const waitedUs = Math.max(0, atUs - faultAtUs);
  return {
    kind: "exited",
    summary: `the program exited (${cause}) although it had lost no lease`,
    evidence: [
      `The process ended (${cause}) ${formatUsAsSeconds(waitedUs)} after the failure began.`,
      "None of its leases had ended or was about to expire.",
    ],
    atUs,
    waitedUs,
  };
}

export interface CpuSample {
  readonly atUs: number;
  /** The CPU time that the process has used so far. */
  readonly cpuUs: number;
}

/** A process is spinning above this share of a core, and idle below `IDLE_SHARE`. */
const SPINNING_SHARE = 0.6;
const IDLE_SHARE = 0.15;
/**
 * High CPU use must last two such periods, longer than a burst of JIT compilation or garbage
 * collection.
 */
const PERIOD_US = 3_000_000;
const SAMPLES_MAX = 64;

function percent(share: number): string {
  return `${Math.max(0, Math.round(share * 100))}%`;
}

/** Detects a loop that sends no requests, such as one that reads from a closed Go channel. */
export class SpinDetector {
  #samples: CpuSample[] = [];
  #idleShare = Infinity;

  /** Discards the recent samples, so that the time while suspended does not count as idle. */
  suspend(): void {
    this.#samples = [];
  }

  /**
   * Adds a sample, about once a second. Returns a defect if a previously idle process is spinning.
   */
  add(sample: CpuSample): Defect | null {
    this.#samples = [...this.#samples.slice(1 - SAMPLES_MAX), sample];
    const before = ({ atUs }: CpuSample): CpuSample | undefined =>
      this.#samples.findLast((each) => atUs - each.atUs >= PERIOD_US);
    const share = (from: CpuSample, to: CpuSample): number =>
      (to.cpuUs - from.cpuUs) / (to.atUs - from.atUs);
    const middle = before(sample);
    if (middle === undefined) return null;
    this.#idleShare = Math.min(this.#idleShare, share(middle, sample));
    const first = before(middle);
    if (first === undefined || this.#idleShare > IDLE_SHARE) return null;
    if (Math.min(share(first, middle), share(middle, sample)) < SPINNING_SHARE) return null;
    const [used, waitedUs] = [percent(share(first, sample)), sample.atUs - first.atUs];
    return {
      kind: "busy-loop",
      summary: `the program used ${used} of a CPU core for ${formatUsAsSeconds(waitedUs)} without progress`,
      evidence: [
        `The process had used ${percent(this.#idleShare)} of a core before.`,
        `It used ${used} for ${formatUsAsSeconds(waitedUs)}, while it could not use the cluster or had not recovered.`,
      ],
      atUs: first.atUs,
      waitedUs,
    };
  }
}
