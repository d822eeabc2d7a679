/** What three nodes take that nobody asks anything: of the processor, and of memory. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Contender } from "./against.ts";
import { processorUs, residentMb } from "./processes.ts";

/** What came with the start is over by then. */
const SETTLING_MS = 60_000;
const MEASURED_MS = 60_000;

export interface IdleFigures {
  readonly name: string;
  /** Of each process, the leader first: percent of one core. */
  readonly processorPercent: readonly number[];
  readonly residentMb: readonly number[];
}

/** All at the same time: a machine's speed varies. */
export async function measureIdle(
  contenders: readonly Contender[],
  say: (line: string) => void,
): Promise<IdleFigures[]> {
  say(`idle for ${(SETTLING_MS + MEASURED_MS) / 1000} s`);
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
