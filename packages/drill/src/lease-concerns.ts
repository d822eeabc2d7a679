/** Describes a lost key or lease: the finding's text, its timeout, and the reason to doubt it. */
import { pluralize } from "@raftarium/bytes";
import {
  SECOND_US,
  availableUsSince,
  formatUsAsSeconds,
  missingObservations,
  recoveryTimeoutFor,
  type ClientSituation,
  type Concern,
  type InconclusiveReason,
  type Moment,
} from "./concern.ts";
import { keyText, parentKeyPatternOf } from "./keys.ts";
import { renewalIntervalUs } from "./lease-records.ts";
import type { KeyRegistration, Lease, LostSession } from "./lease-records.ts";

/**
 * The normal recovery timeout covers renewal intervals up to this length. Longer ones extend it.
 */
const USUAL_INTERVAL_US = 5 * SECOND_US;
const TTL_WAITED_US_MAX = 120 * SECOND_US;
/** A client keeps using a lost lease if its calls are rejected in this many separate seconds. */
const REJECTED_SECONDS_MIN = 3;

interface LossFacts extends Pick<Concern, "dismiss"> {
  /** True if some of the client's calls may not have been observed. */
  readonly hasGap: boolean;
}

export interface KeyLossFacts extends LossFacts {
  /** True if the client has deliberately removed keys of this pattern. */
  readonly isTemporary: boolean;
  /** True if the client needs this key to return to its steady state. */
  readonly isPermanent: boolean;
  /** True if a call that might have released the key has failed. */
  readonly hasFailedRelease: boolean;
  /** True if the client was granted a lease after it last renewed the lost one. */
  readonly hasNewLease: boolean;
  /** True if such a new lease has no key yet. */
  readonly hasUnusedLease: boolean;
  /** True if the key has repeatedly been restored and then expired without a renewal. */
  readonly isFlapping: boolean;
}

export function lostKeyConcern(
  lost: KeyRegistration,
  end: Moment,
  facts: KeyLossFacts,
  situation: ClientSituation,
): Concern {
  const { key, lease, lock, restoredAtUs, anomaly } = lost;
  const { isPermanent, hasNewLease, isFlapping, dismiss } = facts;
  const kind = anomaly === "deleted" ? "key-not-restored" : "registration-lost";
  const id = `${kind} ${parentKeyPatternOf(key)}`;
  const waitedUs = availableUsSince(end, situation);
  const [name, waited] = [keyText(key), formatUsAsSeconds(waitedUs)];
  const verb = lock === null ? "registered" : "acquired";
  let doubt: InconclusiveReason | null = null;
  if (facts.hasGap) doubt = missingObservations("writes and leases");
  else if (facts.isTemporary) {
    doubt = { about: "intent", reason: `the program also removes keys like ${name} by itself` };
  } else if (lost.isReleased && !isPermanent) {
    // A leader that steps down should campaign again, but a job that has ended need not.
    const reason = `the program released ${name} and did not take it again within ${waited}; check whether it should`;
    doubt = { about: "intent", reason };
  } else if (!isPermanent && facts.hasFailedRelease) {
    doubt = { about: "intent", reason: `the program may have tried to release ${name}` };
  } else if (lock !== null && facts.hasUnusedLease) {
    doubt = { about: "intent", reason: `the program may be waiting for the lock ${name}` };
  }
  const ending = lease.end?.how === "expired" ? "expired" : "lost its lease";
  const fate = anomaly === "deleted" ? "was deleted" : lost.isReleased ? "was given up" : ending;
  const outcome =
    anomaly === "unleased"
      ? "was put again without a lease"
      : `was not ${verb} again within ${waited}`;
  return {
    id,
    kind,
    advice: lock === null ? kind : "lock-lost",
    awaited: `${name} to be ${verb} again`,
    summary: isFlapping
      ? `${name} keeps expiring, because its new leases are not renewed`
      : `${name} ${fate} and ${outcome}`,
    evidence: [
      ...(restoredAtUs === null || end.atUs - restoredAtUs > 2 * lease.ttlUs
        ? []
        : [
            `The program had restored the key after a failure, but kept it for only ${formatUsAsSeconds(end.atUs - restoredAtUs)}.`,
          ]),
      ...leaseEvidence(lease, `${name} was attached to`, lost.isReleased),
      isFlapping
        ? "The key's previous lease had expired in the same way."
        : `For ${waited} while the cluster was available, the program kept running and ` +
          (hasNewLease
            ? "had a new lease, but put no equivalent key on it."
            : lease.end === null
              ? "did not put the key again."
              : "requested no new lease."),
    ],
    atUs: end.atUs,
    waitedUs,
    timeoutUs: isFlapping ? 0 : leaseTimeoutUs(id, lease, situation),
    doubt,
    dismiss,
  };
}

export function lostSessionConcern(
  session: LostSession,
  end: Moment,
  { hasGap, dismiss }: LossFacts,
  situation: ClientSituation,
): Concern {
  const { lease, rejectedSeconds, rejectedAtUs } = session;
  const id = "registration-lost session";
  const waitedUs = availableUsSince(end, situation);
  const isStillUsed =
    rejectedSeconds >= REJECTED_SECONDS_MIN && situation.now.atUs - rejectedAtUs < waitedUs / 2;
  const unneeded: InconclusiveReason = {
    about: "intent",
    reason: "the lease that the program lost had no keys",
  };
  return {
    id,
    kind: "registration-lost",
    awaited: "the program to request a new lease",
    summary: `the program kept using a lost lease for ${formatUsAsSeconds(waitedUs)}`,
    evidence: [
      ...leaseEvidence(lease, "The program used"),
      `Its calls were rejected with NOT_FOUND in ${rejectedSeconds} separate seconds, and it requested no new lease.`,
    ],
    atUs: end.atUs,
    waitedUs,
    timeoutUs: leaseTimeoutUs(id, lease, situation),
    doubt: hasGap ? missingObservations("leases") : isStillUsed ? null : unneeded,
    dismiss,
  };
}

/**
 * Returns the recovery timeout for a lost lease. It is extended because a client may notice the
 * loss only at its next renewal, or when the TTL has passed.
 */
function leaseTimeoutUs(id: string, lease: Lease, situation: ClientSituation): number {
  const noticeUs = Math.max(0, renewalIntervalUs(lease) - USUAL_INTERVAL_US);
  const ttlUs = Math.min(lease.ttlUs, TTL_WAITED_US_MAX) + USUAL_INTERVAL_US;
  return Math.max(
    recoveryTimeoutFor(id, situation) + noticeUs,
    situation.known.has(id) ? 0 : ttlUs,
  );
}

function leaseEvidence(lease: Lease, subject: string, isReleased = false): string[] {
  const { leaseId, ttlUs, renewalCount, end, isReportedLost } = lease;
  return [
    `${subject} lease ${leaseId} (TTL ${formatUsAsSeconds(ttlUs)}), which was renewed ${pluralize(renewalCount, "time")}.`,
    end === null
      ? `The ${isReleased ? "program, in reaction to a failure," : "drill"} deleted the key while the lease was alive.`
      : `The lease ${end.how}${isReportedLost ? ", and a renewal told the program so" : ""}.`,
  ];
}
