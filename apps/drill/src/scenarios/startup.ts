/** Waits until a program that was just started has connected and has settled. */
import { SECOND_US, keyText, rangeContainsKey, type ClientModel } from "@raftarium/drill";
import { sleep } from "@raftarium/app-playground/base/clock";
import type { DrillProblem } from "../process/hooks.ts";
import type { DrillContext, StartupResult } from "./scenario.ts";
import { usageProfileOf, type ProgramUnderTest } from "./subject.ts";

export const POLL_MS = 50;
/** The program is steady once its watches, leases and locks have not changed for this long. */
const QUIET_US = 3 * SECOND_US;
/**
 * The longer quiet period for a program without streams, because the reads of a slow startup look
 * like polling.
 */
const POLLER_QUIET_US = 10 * SECOND_US;
/** Testing starts anyway if the program seems idle and nothing has changed for this long. */
const IDLE_US = 25 * SECOND_US;
/** Testing starts anyway after this time, even if the program's usage keeps changing. */
const STARTUP_US_MAX = 60 * SECOND_US;
/** The drill waits for the first renewal of a lease with at most this TTL. */
const SHORT_TTL_US = 15 * SECOND_US;

/**
 * Returns a fingerprint that changes when the program adds a watch, a leased key or a lock. For a
 * program without streams, it changes when the program accesses a new key range.
 */
function shapeOf({ watches, leases, hasStreams }: ClientModel): string {
  if (!hasStreams) return `${watches.touchedRangeCount()} ranges`;
  return `${watches.subscriptions().length} ${watches.openCountMax} ${leases.registrations().length} ${leases.locks().length}`;
}

function awaitsRenewal({ leases }: ClientModel, nowUs: number): boolean {
  return leases.leases().some(({ renewalCount, ttlUs, grantedAtUs }) => {
    return renewalCount === 0 && ttlUs <= SHORT_TTL_US && nowUs - grantedAtUs < ttlUs * 0.6;
  });
}

export async function waitUntilSteady(
  context: DrillContext,
  subject: ProgramUnderTest,
  connectTimeoutMs: number,
): Promise<StartupResult> {
  await subject.revokeFormerLeases();
  return (await waitUntilReady(context)) ?? learn(context, subject, connectTimeoutMs);
}

/** Checks `--probe-key` and `--check` on the healthy program, so that a typo is not a finding. */
export async function checkOptions(
  { probeKeys, awaitHook }: DrillContext,
  models: readonly ClientModel[],
): Promise<DrillProblem | null> {
  const watched = models.flatMap(({ watches }) => watches.subscriptions());
  const stray = probeKeys?.find(
    (key) => !watched.some(({ range }) => rangeContainsKey(range, key)),
  );
  if (stray !== undefined) {
    const message = `Expected a --probe-key that the program watches, got ${keyText(stray)}. It watches ${usageProfileOf(models).watches.join(", ") || "nothing"}.`;
    return { message, output: [] };
  }
  const problem = await awaitHook("check");
  return problem && { ...problem, message: `No fault has been injected yet. ${problem.message}` };
}

/** Returns null once the program is ready, or at once if there is no `--ready` command. */
async function waitUntilReady({
  awaitHook,
  program,
  signal,
}: DrillContext): Promise<StartupResult | null> {
  const ended = new AbortController();
  const ready = awaitHook("ready", AbortSignal.any([signal, ended.signal]));
  try {
    for (;;) {
      const problem = await Promise.race([ready, sleep(POLL_MS)]);
      const exit = program.exit();
      if (exit !== null) return { state: "exited", exit };
      if (problem !== undefined) return problem && { state: "not-ready", problem };
    }
  } finally {
    ended.abort();
  }
}

async function learn(
  { program, progress, signal }: DrillContext,
  subject: ProgramUnderTest,
  connectTimeoutMs: number,
): Promise<StartupResult> {
  const { cluster } = subject.detector;
  subject.advance();
  const startedUs = cluster.now.clockUs;
  let connectedUs: number | null = null;
  let changedUs = 0;
  const shapes = new Set<string>();
  for (; ; await sleep(POLL_MS)) {
    signal.throwIfAborted();
    subject.advance();
    const [exit, models, { clockUs, atUs }] = [program.exit(), subject.models(), cluster.now];
    if (exit !== null) return { state: "exited", exit };
    const [rejected] = models.flatMap(({ loops, wasServed }) =>
      wasServed ? [] : (loops.rejections() ?? []),
    );
    const isServed = models.some(({ wasServed }) => wasServed);
    const isLate = clockUs - startedUs >= connectTimeoutMs * 1000;
    if (!isServed && (models.length === 0 || rejected !== undefined)) {
      if (isLate) return { state: "not-connected", rejected, outsider: subject.outsider };
      progress("waiting for the program to connect");
      continue;
    }
    connectedUs ??= clockUs;
    // A fingerprint seen before is not a change: it comes from routine, such as reopening a watch.
    const shape = models.map(shapeOf).join();
    if (!shapes.has(shape)) changedUs = clockUs;
    shapes.add(shape);
    const quietUs = models.some(({ hasStreams }) => hasStreams) ? QUIET_US : POLLER_QUIET_US;
    const isSteady =
      clockUs - changedUs >= quietUs &&
      models.some((model) => model.needsCluster(atUs)) &&
      !models.some(({ polls }) => polls.some((poll) => poll.isEmerging(atUs))) &&
      !models.some((model) => awaitsRenewal(model, atUs));
    const isOverdue = clockUs - changedUs >= IDLE_US || clockUs - connectedUs >= STARTUP_US_MAX;
    const connectedCount = subject.connectedInstanceCount();
    const hasAllInstances = (connectedCount ?? models.length) >= program.rootPids().length;
    if ((isSteady || isOverdue) && (hasAllInstances || isLate)) {
      return { state: "steady", profile: usageProfileOf(models), connectedCount };
    }
    progress("learning the program's watches, leases and locks");
  }
}
