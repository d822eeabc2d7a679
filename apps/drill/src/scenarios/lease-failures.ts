/** The scenarios in which the program loses its leases. */
import { SECOND_US, renewalIntervalUs, formatUsAsSeconds, type Lease } from "@raftarium/drill";
import { nowUs } from "@raftarium/system/event-loop";
import { loseQuorum, requireActivity, stopCluster } from "./cluster-failures.ts";
import { NotExercisedError, type ScenarioRun, type ScenarioScript } from "./run.ts";

/** The drill lets a lease with at most this TTL expire, and revokes a longer one. */
const EXPIRED_TTL_US_MAX = 20 * SECOND_US;
/** The TTL that determines the length of an outage if no lease is left to expire. */
const DEFAULT_TTL_US = 10 * SECOND_US;
/** An outage exceeds the TTL by this much, so that the program's attempts to reconnect fail. */
const PAST_TTL_US = 4 * SECOND_US;
/**
 * By default, the longest renewal interval that the drill waits for. A program notices a lost lease
 * only at its next renewal.
 */
const INTERVAL_US_MAX = 60 * SECOND_US;
const FIRST_RENEWAL_US_MAX = 30 * SECOND_US;

/** The long outage exceeds the TTL by this much, enough to use up five retries with backoff. */
const LONG_PAST_TTL_US = 35 * SECOND_US;

const registrationsOf = (run: ScenarioRun) =>
  run.models.flatMap(({ leases }) => leases.registrations());
const maintainedOf = (run: ScenarioRun) => run.models.flatMap(({ leases }) => leases.maintained());

/** Returns the leases whose loss the program can be expected to notice and repair. */
export function testableLeases(run: ScenarioRun): readonly Lease[] {
  const intervalUsMax = Math.max(INTERVAL_US_MAX, run.recoveryUs);
  return (run.active() ?? run.models)
    .flatMap(({ leases }) => leases.maintained())
    .filter((lease) => {
      const keys = registrationsOf(run).filter((each) => each.lease === lease);
      const onlyWaits = keys.length > 0 && keys.every(({ isWaiting }) => isWaiting);
      return !onlyWaits && renewalIntervalUs(lease) <= intervalUsMax;
    });
}

/** Returns the testable leases, after waiting for a first renewal. Throws if there are none. */
async function requireLeases(run: ScenarioRun): Promise<readonly Lease[]> {
  const mayBeRenewed = ({ isUsed, renewalCount, grantedAtUs, ttlUs }: Lease): boolean =>
    isUsed && renewalCount === 0 && nowUs() - grantedAtUs < Math.min(ttlUs, FIRST_RENEWAL_US_MAX);
  const isKnown = (): boolean =>
    testableLeases(run).length > 0 ||
    !run.models.some(({ leases }) => leases.leases().some(mayBeRenewed));
  await run.until("waiting for a lease to be renewed", isKnown, FIRST_RENEWAL_US_MAX);
  const testable = testableLeases(run);
  if (testable.length > 0) return testable;
  const [maintained] = maintainedOf(run);
  if (maintained === undefined) {
    const hasKeys = registrationsOf(run).length > 0;
    throw new NotExercisedError(
      hasKeys ? "the program has not renewed its lease" : "the program has no leased key",
    );
  }
  const intervalUs = renewalIntervalUs(maintained);
  throw new NotExercisedError(
    intervalUs > INTERVAL_US_MAX
      ? `the program renews its lease only every ${formatUsAsSeconds(intervalUs)}; raise --wait to that`
      : "the program only waits for a lock",
  );
}

/** Returns the testable leases with which the program holds a lock. */
function lockLeases(run: ScenarioRun): readonly Lease[] {
  const held = registrationsOf(run).filter(({ lock, isWaiting }) => lock !== null && !isWaiting);
  return testableLeases(run).filter((lease) => held.some((each) => each.lease === lease));
}

/** Returns the longest TTL among the leases that the drill lets expire. */
function expiredTtlUs(leases: readonly Lease[]): number {
  const ttls = leases.map(({ ttlUs }) => ttlUs).filter((ttlUs) => ttlUs <= EXPIRED_TTL_US_MAX);
  return ttls.length === 0 ? DEFAULT_TTL_US : Math.max(...ttls);
}

export async function revokeRemaining(run: ScenarioRun, leases: readonly Lease[]): Promise<void> {
  for (const { leaseId, end } of leases) if (end === null) await run.revoke(leaseId);
}

export const LEASE_REVOKED_SCENARIO: ScenarioScript = {
  name: "lease-revoked",
  title: "its lease is revoked",
  description: "Revokes the leases that the program renews, which deletes their keys.",
  async play(run) {
    await requireLeases(run);
    // Revoke just after a renewal, because a lock holder then has the most time to write before it
    // notices that its lease is gone.
    const [sinceUs, holding] = [nowUs(), lockLeases(run)];
    const isRenewed = (): boolean => holding.every(({ renewedAtUs }) => renewedAtUs > sinceUs);
    await run.until("waiting for a lease to be renewed", isRenewed, DEFAULT_TTL_US / 2);
    const leases = await requireLeases(run);
    run.beginFault();
    await revokeRemaining(run, leases);
    await run.recover();
  },
};

export const CUT_OFF_SCENARIO: ScenarioScript = {
  name: "cut-off",
  title: "cut off past its lease",
  description:
    "Drops the program's traffic for longer than its leases last, and changes a watched key.",
  async play(run) {
    // Skip the activity check if there is a lease to test, because a program that only renews a
    // lease at long intervals would count as idle.
    if (testableLeases(run).length === 0) await requireActivity(run);
    const leases = testableLeases(run);
    const durationUs = expiredTtlUs(leases) + PAST_TTL_US;
    run.title = `cut off for ${formatUsAsSeconds(durationUs)}`;
    run.beginFault();
    await run.setFault("cut", run.active());
    await run.probe();
    await run.hold("the program is cut off", durationUs);
    await revokeRemaining(run, leases);
    await run.setFault("restore");
    await run.recover();
  },
};

export const PAUSE_SCENARIO: ScenarioScript = {
  name: "pause",
  title: "paused while it holds a lock",
  description: "Suspends the program until it has lost its lock, and then lets it continue.",
  async play(run) {
    if (run.models.every(({ leases }) => leases.locks().length === 0))
      throw new NotExercisedError("the program takes no lock");
    await requireLeases(run);
    const isHeld = (): boolean => lockLeases(run).length > 0;
    await run.until("waiting for the program to hold a lock", isHeld, DEFAULT_TTL_US);
    const holding = lockLeases(run);
    if (holding.length === 0) throw new NotExercisedError("the program did not hold a lock");
    run.beginFault();
    run.pauseProgram(run.active());
    const hasEnded = (): boolean => holding.every(({ end }) => end !== null);
    await run.until("the program is suspended", hasEnded, expiredTtlUs(holding) + SECOND_US);
    await revokeRemaining(run, holding);
    run.resumeProgram();
    await run.recover();
  },
};

export const LONG_OUTAGE_SCENARIO: ScenarioScript = {
  name: "long-outage",
  title: "a long outage",
  description: "Keeps all nodes down for long enough to exhaust limited retries.",
  async play(run) {
    const { outageMs, hasGivenUp, requiresEach = false } = run.settings;
    if (hasGivenUp && outageMs === undefined && !requiresEach) {
      throw new NotExercisedError("the program has already given up after the loss of a lease");
    }
    const durationUs =
      outageMs === undefined
        ? expiredTtlUs(testableLeases(run)) + LONG_PAST_TTL_US
        : outageMs * 1000;
    run.title = `etcd is down for ${formatUsAsSeconds(durationUs)}`;
    await stopCluster(run, durationUs);
  },
};

export const LONG_NO_QUORUM_SCENARIO: ScenarioScript = {
  name: "long-no-quorum",
  title: "a long loss of the quorum",
  description: "Cuts all links between the nodes, which keep their clients. Needs --outage.",
  async play(run) {
    const { outageMs } = run.settings;
    if (outageMs === undefined) throw new NotExercisedError("give its length with --outage");
    await loseQuorum(run, outageMs * 1000);
  },
};

export const KEY_DELETED_SCENARIO: ScenarioScript = {
  name: "key-deleted",
  title: "its key is deleted",
  description: "Deletes the keys that the program has registered, and leaves their leases alive.",
  async play(run) {
    const leases = await requireLeases(run);
    const keys = run.models
      .flatMap((model) => model.leases.lastingKeys(nowUs()))
      .filter(({ lease }) => leases.includes(lease));
    if (keys.length === 0)
      throw new NotExercisedError("the program has no leased key but locks and short-lived keys");
    run.beginFault();
    for (const { key } of keys) await run.deleteKey(key);
    await run.recover();
  },
};
