/** The worker that replays one seeded run of `pnpm simulate` and posts its observations. */
import type { Observation } from "@raftarium/observer";
import { observeRun } from "@raftarium/simulator";
import type { SeededRunMessage, SeededRun } from "./seeded-run.ts";

/** Maximum number of observations per posted message. */
const BATCH_MAX = 4000;

const post = (message: SeededRunMessage): void => postMessage(message);

addEventListener("message", ({ data }: MessageEvent<SeededRun>) => {
  let observations: Observation[] = [];
  const { simulatedUs } = observeRun(data, (observation) => {
    observations.push(observation);
    if (observations.length < BATCH_MAX) return;
    post({ observations });
    observations = [];
  });
  post({ observations });
  post({ simulatedUs });
});
