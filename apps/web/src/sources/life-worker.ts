/** The worker that replays one seeded run of `pnpm simulate` and posts its observations. */
import type { Observation } from "@raftarium/observer";
import { watchLife } from "@raftarium/simulator";
import type { FromLife, Life } from "./life.ts";

/** Maximum number of observations per posted message. */
const BATCH_MAX = 4000;

const post = (message: FromLife): void => postMessage(message);

addEventListener("message", ({ data }: MessageEvent<Life>) => {
  let observations: Observation[] = [];
  const { simulatedUs } = watchLife(data, (observation) => {
    observations.push(observation);
    if (observations.length < BATCH_MAX) return;
    post({ observations });
    observations = [];
  });
  post({ observations });
  post({ simulatedUs });
});
