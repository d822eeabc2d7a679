/** Replays one seeded run of `pnpm simulate` inside the simulation worker, and posts its observations. */
import type { Observation } from "@raftarium/observer";
import { observeRun } from "@raftarium/simulator";
import type { SeededRun } from "./seeded-run-url.ts";

export type SeededRunMessage =
  | { readonly observations: readonly Observation[] }
  | { readonly simulatedUs: number; readonly traceHash: string };

/** Maximum number of observations per posted message. */
const BATCH_MAX = 4000;

const post = (message: SeededRunMessage): void => postMessage(message);

export function replaySeededRun(run: SeededRun): void {
  let observations: Observation[] = [];
  const { simulatedUs, traceHash } = observeRun(run, (observation) => {
    observations.push(observation);
    if (observations.length < BATCH_MAX) return;
    post({ observations });
    observations = [];
  });
  post({ observations });
  post({ simulatedUs, traceHash });
}
