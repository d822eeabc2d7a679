/**
 * The outcomes of a job's attempts. The log stores a failure as it stores a timer's: as a rejected command
 * whose effects rewrite the row. Raftarium 0.20.0 therefore applies it, and keeps it in its snapshots.
 */
import { encodeValue, fromUtf8, toUtf8 } from "../values/encoding.ts";
import { rejectionOf } from "../values/rejections.ts";
import { isSameJob, readJobType, toStoredRetryTime } from "./jobs.ts";
import { countFailures, type Timer } from "./timers.ts";

const ERROR_CHARACTERS_MAX = 200;
/** No command's rejection begins like this, because it has only a name, a message and a code. */
const RESULT_START = '{"$error":{"attempt":';

export interface FailedAttempt {
  /** The text of `describeHandlerError`. */
  readonly error: string;
  /** The delay before the next attempt. */
  readonly delayMs: number;
}

/** An attempt whose outcome the leader logs. */
export interface EndedAttempt {
  /** The job as it was at the start of the attempt. */
  readonly job: Timer;
  /** Null after a success. */
  readonly failure: FailedAttempt | null;
}

/** Returns true if the key still holds the attempt's job. A failure counts once, even if it is proposed again. */
export function isOutcomeDue({ job, failure }: EndedAttempt, found: Timer | undefined): boolean {
  return (
    isSameJob(job, found) && (failure === null || countFailures(found!) === countFailures(job))
  );
}

/** Returns an error's name and code. Its message is never stored, because it may contain a password. */
export function describeHandlerError(thrown: unknown): string {
  const { name, code } = rejectionOf(thrown);
  return (code === undefined ? name : `${name}: ${code}`).slice(0, ERROR_CHARACTERS_MAX);
}

/**
 * Returns the job as it is after the failure. Its `atMs` and `setMs` stay, because they identify it.
 *
 * @param storesDelay false before cluster version 7, where an earlier release would drop the delay and diverge
 */
export function postponeJob(
  job: Timer,
  { error, delayMs }: FailedAttempt,
  timeMs: number,
  storesDelay = true,
): Timer {
  const retryMs = toStoredRetryTime(timeMs + delayMs);
  const attempts = countFailures(job) + 1;
  return {
    ...job,
    failure: { retryMs, attempts, error, delayMs: storesDelay ? delayMs : undefined },
  };
}

/** Returns the command and the result for a postponed job. The command has only its type, because it may be large. */
export function encodeFailedAttempt(job: Timer): { bytes: Uint8Array; result: Uint8Array } {
  const { attempts: attempt, error: message } = job.failure!;
  const result = toUtf8(JSON.stringify({ $error: { attempt, name: "FailedAttempt", message } }));
  return { bytes: encodeValue({ type: readJobType(job) }), result };
}

/** Returns the number of the attempt and its error, given a result for which `isFailedAttempt` is true. */
export function decodeFailedAttempt(result: Uint8Array): { attempt: number; message: string } {
  return (JSON.parse(fromUtf8(result)) as { $error: { attempt: number; message: string } }).$error;
}

export function isFailedAttempt(result: Uint8Array): boolean {
  for (let at = 0; at < RESULT_START.length; at += 1)
    if (result[at] !== RESULT_START.charCodeAt(at)) return false;
  return true;
}
