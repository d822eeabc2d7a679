/** What a run prints in the end. */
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

/** Figures, a sentence each. */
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
    `faults: ${record.faults.length}; a majority was joined for ${Math.round(joinedShare * 100)} % of the time`,
    `${answered} of ${operations.length} operations on shared keys answered; ` +
      `${acknowledged.size} more writes acknowledged, ${repeatedCount} of them sent more than once`,
    `watches heard of ${heardCount} changes; locks were taken ${lockedCount} times`,
    `longest time without a write while a majority was joined: ${secondsOf(longest.lastingMs)}, ` +
      `from ${secondsOf(longest.fromMs)} on (${during.join(", ") || "no fault"})`,
    `after 99 of 100 changes the next write came within ${secondsOf(recoveryMs99)}`,
    `this process itself stood still for up to ${secondsOf(record.longestStallMs)}`,
  ];
}

interface Report {
  readonly options: Options;
  readonly directory: string;
  readonly summary: readonly string[];
  readonly record: Record;
  readonly verdicts: readonly Verdict[];
}

/** Prints all of it. Returns the exit code. */
export function report({ options, directory, summary, record, verdicts }: Report): number {
  const endings = [...record.endings.values()].map(
    ({ why, count }) =>
      `nodes ended by themselves, ${count === 1 ? "once" : `${count} times`}: ${why}`,
  );
  const wrong = [...verdicts.flatMap(({ wrong }) => wrong), ...endings];
  const unjudged = verdicts.flatMap(({ unjudged }) => unjudged);
  for (const line of summary) print(line);
  for (const line of wrong) print(`WRONG: ${line}`);
  for (const line of unjudged) print(`could not be judged: ${line}`);
  if (wrong.length + unjudged.length === 0) {
    print("nothing was violated, nothing lost, and no node ended by itself");
  }
  const code = wrong.length > 0 ? VIOLATED : unjudged.length > 0 ? NOT_JUDGED : 0;
  const { seed, minutes, nodes, only } = options;
  const few = only.length < FAULT_KINDS.length ? ` --only ${only.join(",")}` : "";
  print(
    `the history, its page, and the nodes' logs${code === 0 ? "" : " and data"}: ${relative("", directory)}`,
  );
  // A list of actions says itself what comes.
  if (options.actions === null) {
    print(
      `the same faults again: pnpm chaos --minutes ${minutes} --seed ${seed} --nodes ${nodes}${few}`,
    );
  }
  return code;
}
