/** Prints the final report of a chaos run. */
import { relative } from "node:path";
import { print } from "../../support/command.ts";
import type { Verdict } from "./judge.ts";
import type { Options } from "./options.ts";
import { FAULT_KINDS } from "./plan.ts";
import type { Programs } from "./programs.ts";
import type { Record } from "./record.ts";
import type { Sharers } from "./sharers.ts";
import type { OnceWriters } from "./writers.ts";

const VIOLATED = 1;
const NOT_JUDGED = 2;

const secondsOf = (ms: number): string => `${(ms / 1000).toFixed(2)} s`;

/** Returns the statistics of a run, one line each. */
export function summaryOf(
  record: Record,
  { operations }: Sharers,
  { acknowledged, repeatedCount }: OnceWriters,
  { heardCount, lockedCount }: Programs,
): readonly string[] {
  const { longest, recoveryMs99, joinedShare } = record.availability.summary(record.nowMs());
  const answered = operations.filter(({ outcome }) => outcome === "ok").length;
  const during = record.faults
    .filter(
      ({ from, to }) =>
        from / 1e6 <= longest.fromMs + longest.lastingMs &&
        (to ?? Infinity) / 1e6 >= longest.fromMs,
    )
    .map(({ label }) => label);
  return [
    `faults: ${record.faults.length}; a quorum was connected for ${Math.round(joinedShare * 100)} % of the time`,
    `${answered} of ${operations.length} operations on shared keys succeeded; ` +
      `${acknowledged.size} writes to unique keys were acknowledged, and ${repeatedCount} were retried in a session`,
    `watches received ${heardCount} events; locks were acquired ${lockedCount} times`,
    `longest time without a write while a quorum was connected: ${secondsOf(longest.lastingMs)}, ` +
      `starting at ${secondsOf(longest.fromMs)} (${during.join(", ") || "no fault"})`,
    `p99 time from the start or end of a fault to the next write: ${secondsOf(recoveryMs99)}`,
    `longest event loop stall of the test process: ${secondsOf(record.longestStallMs)}`,
  ];
}

interface Report {
  readonly options: Options;
  readonly directory: string;
  readonly summary: readonly string[];
  readonly record: Record;
  readonly verdicts: readonly Verdict[];
}

/** Prints the statistics and verdicts, and returns the exit code. */
export function report({ options, directory, summary, record, verdicts }: Report): number {
  const endings = [...record.endings.values()].map(
    ({ why, count }) =>
      `a node exited unexpectedly ${count === 1 ? "once" : `${count} times`}: ${why}`,
  );
  const wrong = [...verdicts.flatMap(({ wrong }) => wrong), ...endings];
  const unjudged = verdicts.flatMap(({ unjudged }) => unjudged);
  for (const line of summary) print(line);
  for (const line of wrong) print(`VIOLATION: ${line}`);
  for (const line of unjudged) print(`inconclusive: ${line}`);
  if (wrong.length + unjudged.length === 0) {
    print("No invariant was violated, no write was lost, and no node exited unexpectedly.");
  }
  const code = wrong.length > 0 ? VIOLATED : unjudged.length > 0 ? NOT_JUDGED : 0;
  const { seed, minutes, nodes, only } = options;
  const few = only.length < FAULT_KINDS.length ? ` --only ${only.join(",")}` : "";
  print(
    `The history, its visualization and the nodes' logs${code === 0 ? "" : " and data"} are in ${relative("", directory)}`,
  );
  // The seed does not reproduce a run whose faults came from an actions file.
  if (options.actions === null) {
    print(
      `To repeat this fault schedule, run: pnpm chaos --minutes ${minutes} --seed ${seed} --nodes ${nodes}${few}`,
    );
  }
  return code;
}
