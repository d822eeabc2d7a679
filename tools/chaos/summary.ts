/** Prints the final report of a chaos run. */
import { relative } from "node:path";
import { print } from "../../test/support/command.ts";
import type { Verdict } from "./checks.ts";
import type { Options } from "./options.ts";
import { FAULT_KINDS } from "./plan.ts";
import type { WatchAndLockWorkload } from "./watch-lock-workload.ts";
import type { RunLog } from "./run-log.ts";
import type { RegisterWorkload } from "./register-workload.ts";
import type { UniqueWriteWorkload } from "./unique-write-workload.ts";

const EXIT_VIOLATION = 1;
const EXIT_INCONCLUSIVE = 2;

const secondsOf = (ms: number): string => `${(ms / 1000).toFixed(2)} s`;

/** Returns the statistics of a run, one line each. */
export function summaryOf(
  runLog: RunLog,
  { operations }: RegisterWorkload,
  { acknowledged, retriedCount, failed, abortedCount }: UniqueWriteWorkload,
  { eventCount, lockedCount }: WatchAndLockWorkload,
): readonly string[] {
  const { longest, recoveryP99Ms, connectedShare } = runLog.availability.summary(runLog.nowMs());
  const succeeded = operations.filter(({ outcome }) => outcome === "ok").length;
  const during = runLog.faults
    .filter(
      ({ from, to }) =>
        from / 1e6 <= longest.fromMs + longest.durationMs &&
        (to ?? Infinity) / 1e6 >= longest.fromMs,
    )
    .map(({ label }) => label);
  return [
    `faults: ${runLog.faults.length}; a quorum was connected for ${Math.round(connectedShare * 100)} % of the time`,
    `${succeeded} of ${operations.length} operations on shared keys succeeded; ` +
      `${acknowledged.size} writes to unique keys were acknowledged, and ${retriedCount} were retried in a session`,
    `${failed.size} writes to unique keys failed; ${abortedCount} writes of a user with short-lived tokens were aborted`,
    `watches received ${eventCount} events; locks were acquired ${lockedCount} times`,
    `longest time without a write while a quorum was connected: ${secondsOf(longest.durationMs)}, ` +
      `starting at ${secondsOf(longest.fromMs)} (${during.join(", ") || "no fault"})`,
    `p99 time from the start or end of a fault to the next write: ${secondsOf(recoveryP99Ms)}`,
    `longest event loop stall of the test process: ${secondsOf(runLog.longestStallMs)}`,
  ];
}

interface Report {
  readonly options: Options;
  readonly directory: string;
  readonly summary: readonly string[];
  readonly runLog: RunLog;
  readonly verdicts: readonly Verdict[];
}

/** Prints the statistics and verdicts, and returns the exit code. */
export function printReport({ options, directory, summary, runLog, verdicts }: Report): number {
  const exits = [...runLog.unexpectedExits.values()].map(
    ({ reason, count }) =>
      `a node exited unexpectedly ${count === 1 ? "once" : `${count} times`}: ${reason}`,
  );
  const violations = [...verdicts.flatMap(({ violations }) => violations), ...exits];
  const inconclusive = verdicts.flatMap(({ inconclusive }) => inconclusive);
  for (const line of summary) print(line);
  for (const line of violations) print(`VIOLATION: ${line}`);
  for (const line of inconclusive) print(`inconclusive: ${line}`);
  if (violations.length + inconclusive.length === 0) {
    print("No invariant was violated, no write was lost, and no node exited unexpectedly.");
  }
  const code =
    violations.length > 0 ? EXIT_VIOLATION : inconclusive.length > 0 ? EXIT_INCONCLUSIVE : 0;
  const { seed, minutes, nodes, only } = options;
  const onlyFlag = only.length < FAULT_KINDS.length ? ` --only ${only.join(",")}` : "";
  print(
    `The history, its visualization and the nodes' logs${code === 0 ? "" : " and data"} are in ${relative("", directory)}`,
  );
  // The seed does not reproduce a run whose faults came from an actions file.
  if (options.actions === null) {
    print(
      `To repeat this fault schedule, run: pnpm chaos --minutes ${minutes} --seed ${seed} --nodes ${nodes}${onlyFlag}${options.connect ? " --connect" : ""}`,
    );
  }
  return code;
}
