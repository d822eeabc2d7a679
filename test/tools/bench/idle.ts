/** Measures the CPU and memory usage of an idle three-node cluster. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Contender } from "./against.ts";
import { processorUs, residentMb } from "./processes.ts";

/** The delay before measuring, which lets startup work finish. */
const SETTLING_MS = 60_000;
const MEASURED_MS = 60_000;

export interface IdleFigures {
  readonly name: string;
  /** The CPU usage of each process as a percentage of one core, with the leader first. */
  readonly processorPercent: readonly number[];
  readonly residentMb: readonly number[];
}

/** Measures all clusters at the same time, because the host's speed varies. */
export async function measureIdle(
  contenders: readonly Contender[],
  say: (line: string) => void,
): Promise<IdleFigures[]> {
  say(`leaving the nodes idle for ${(SETTLING_MS + MEASURED_MS) / 1000} s`);
  await sleep(SETTLING_MS);
  const pidsOf = new Map<Contender, readonly number[]>();
  for (const contender of contenders) {
    pidsOf.set(
      contender,
      (await contender.members()).map(({ pid }) => pid),
    );
  }
  const begin = performance.now();
  const before = contenders.map((contender) => pidsOf.get(contender)!.map(processorUs));
  await sleep(MEASURED_MS);
  const passedUs = (performance.now() - begin) * 1000;
  return contenders.map((contender, at) => {
    const pids = pidsOf.get(contender)!;
    const used = pids.map((pid, member) => processorUs(pid) - (before[at]?.[member] ?? 0));
    const figures = {
      name: contender.name,
      processorPercent: used.map((us) => (100 * us) / passedUs),
      residentMb: pids.map((pid) => residentMb(pid)),
    };
    const percent = figures.processorPercent.map((each) => each.toFixed(2)).join(", ");
    const megabytes = figures.residentMb.map((each) => each.toFixed(0)).join(", ");
    say(`${contender.name}: ${percent} % of a core, ${megabytes} MB`);
    return figures;
  });
}
