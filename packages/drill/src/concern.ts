/**
 * Defines concerns: pending recovery steps, which become findings if a client misses their timeout.
 */

export const SECOND_US = 1_000_000;
/** The default time that a client has to recover. Some libraries check their state every 30 s. */
export const RECOVERY_TIMEOUT_US = 35 * SECOND_US;

/** For this long after a failure has ended, a client's actions may still be a reaction to it. */
export const REACTION_WINDOW_US = 3 * SECOND_US;
/**
 * Keys and watches that a client creates this soon after its first call are assumed to be
 * permanent.
 */
export const STARTUP_PERIOD_US = 15 * SECOND_US;

/**
 * The severity of each kind of finding. A finding is only a warning if it depends on the program's
 * intent, which a server cannot observe.
 */
export const SEVERITIES = {
  "registration-lost": "failure",
  "watch-not-resumed": "failure",
  "compaction-ignored": "failure",
  "events-skipped": "failure",
  "calls-not-resumed": "failure",
  "busy-loop": "failure",
  "no-failover": "failure",
  "resource-leak": "failure",
  "startup-not-retried": "failure",
  "check-failed": "failure",
  "resource-duplicated": "warning",
  "key-not-restored": "warning",
  "stale-on-isolated-node": "warning",
  "stuck-on-frozen-node": "warning",
  "calls-hang-on-frozen-node": "warning",
  "writes-lost-on-frozen-node": "warning",
  "write-without-lock": "warning",
  "write-repeated": "warning",
  exited: "warning",
} as const;

export type FindingKind = keyof typeof SEVERITIES;
export type AdviceTopic = FindingKind | "lock-lost";

export interface Moment {
  /** The time on the clock of the observations. */
  readonly atUs: number;
  /**
   * The time on the detector's clock, which measures how long a client has had to react. It stops
   * while the cluster is frozen or the host stalls, and runs slower in slow motion.
   */
  readonly clockUs: number;
}

/** A reason why a concern must not become a finding. */
export interface InconclusiveReason {
  /** `facts`: observations are missing. `intent`: a correct client could behave the same way. */
  readonly about: "facts" | "intent";
  readonly reason: string;
}

/** A detected defect: a finding without the severity, the client id and the suggested fix. */
export interface Defect {
  readonly kind: FindingKind;
  /** Selects the impact and the fix, if those of `kind` do not fit. */
  readonly advice?: AdviceTopic;
  readonly summary: string;
  readonly evidence: readonly string[];
  readonly atUs: number;
  readonly waitedUs: number;
}

/** A recovery step that a client has yet to take. It is due once `waitedUs` reaches `timeoutUs`. */
export interface Concern extends Defect {
  /** Equal for concerns about the same defect, also after the client was restarted. */
  readonly id: string;
  /** The expected event, phrased to follow "waiting for …". */
  readonly awaited: string;
  readonly timeoutUs: number;
  readonly doubt: InconclusiveReason | null;
  /** Removes the concern from its tracker, so that it is not reported again. */
  readonly dismiss: () => void;
}

/** Decides how long a client may take to recover. */
export interface WaitPolicy {
  readonly recoveryUs: number;
  /** The ids of concerns that were findings before, for which a shorter wait suffices. */
  readonly known: ReadonlySet<string>;
  /** Keys that the client is known to depend on, even if it never reads them. */
  readonly usedKeys?: readonly string[] | undefined;
}

/** The availability of the cluster to one client, against which its concerns are assessed. */
export interface ClientSituation extends WaitPolicy {
  readonly now: Moment;
  readonly isServing: boolean;
  /**
   * The time, on the detector's clock, since which the cluster has been available to the client.
   */
  readonly availableSinceUs: number;
  /** The time that the client may still spend in its reconnection backoff. */
  readonly backoffUs: number;
  /** Returns how long a node has been paused or cut off from a working majority, or 0. */
  readonly isolatedUs: (nodeId: number) => number;
  /** Returns true if a node's process is paused. */
  readonly isFrozen: (nodeId: number) => boolean;
}

const KNOWN_RECOVERY_US = 10 * SECOND_US;

/** Returns how long to wait for the concern with this id. */
export function recoveryTimeoutFor(
  id: string,
  { recoveryUs, known, backoffUs }: ClientSituation,
): number {
  const shortUs = Math.min(recoveryUs, KNOWN_RECOVERY_US);
  return Math.max(known.has(id) ? shortUs : recoveryUs, shortUs + backoffUs);
}

/** Returns for how long the client has been able to react to something that happened at `since`. */
export function availableUsSince(
  since: Moment,
  { now, availableSinceUs }: ClientSituation,
): number {
  return Math.max(0, now.clockUs - Math.max(since.clockUs, availableSinceUs));
}

export function isDue({ waitedUs, timeoutUs }: Concern): boolean {
  return waitedUs >= timeoutUs;
}

export function missingObservations(what: string): InconclusiveReason {
  return { about: "facts", reason: `the nodes did not report all of the program's ${what}` };
}

/** Formats a duration, such as "0.6 s" or "35 s". */
export function formatUsAsSeconds(us: number): string {
  const seconds = us / SECOND_US;
  return `${seconds < 10 ? Math.round(seconds * 10) / 10 : Math.round(seconds)} s`;
}
