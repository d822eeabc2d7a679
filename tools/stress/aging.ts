/** Checks that costs follow the retained data, and not the number of writes that were served. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import type { AgingCosts } from "./aging-workload.ts";
import type { CaseResult } from "./run.ts";

export const AGING_CASES = [
  { name: "Aging small writes", flags: [] },
  { name: "Aging forwarded writes with auth", flags: ["--auth"] },
] as const;

const GROWTH_MAX = 1.2;

/** Runs a case in a new process, whose heap is small enough to show growth. */
export function runAgingCase({ name, flags }: (typeof AGING_CASES)[number]): CaseResult {
  const args = ["--expose-gc", join(import.meta.dirname, "aging-workload.ts"), ...flags];
  const output = execFileSync(process.execPath, args, { encoding: "utf8" });
  const [young, aged] = JSON.parse(output) as [AgingCosts, AgingCosts];
  const growth = [
    { cost: "retained memory in kB", young: young.retainedKb, aged: aged.retainedKb },
    { cost: "transient memory in kB", young: young.transientKb, aged: aged.transientKb },
    { cost: "CPU time per write in ns", young: young.writeCpuNs, aged: aged.writeCpuNs },
  ];
  const failures = growth
    .filter((each) => each.aged > GROWTH_MAX * each.young)
    .map(({ cost }) => `the ${cost} grew by more than a fifth`);
  const { stallMs, stallCpuMs, peakMb } = aged;
  const outcomes = { OK: young.writeCount + aged.writeCount };
  return { name, outcomes, stallMs, stallCpuMs, peakMb, leaderStayed: true, failures, growth };
}
