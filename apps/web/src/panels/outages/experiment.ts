/** Runs the simulated leader crashes in a worker. They continue while another tab is shown. */
import { spansToText } from "@raftarium/narration";
import type { FailoverExperiment, FailoverTrial } from "@raftarium/sim-cluster";
import { ascending } from "d3";
import { createStore } from "../../base/store.ts";
import type { MessageToWorker } from "../../sources/simulation-worker.ts";
import { startWorker } from "../../sources/simulation.ts";
import { announce } from "../../state/announcements.ts";
import { isJsonEqual } from "../../state/hooks.ts";
import type { ObservationSource } from "../../state/source.ts";
import { TRIAL_COUNT, describeCurve, type Curve } from "./experiment-model.ts";

/** The curve is redrawn after this many trials. */
const TRIALS_PER_UPDATE = 4;

interface ExperimentState {
  /** The newest curve, followed by the last one that had other settings. */
  readonly curves: readonly Curve[];
  /** The cluster for which the newest curve was simulated. */
  readonly source: ObservationSource | null;
  /** The worker, while trials are running. */
  readonly worker: Worker | null;
}

export const experimentStore = createStore<ExperimentState>({
  curves: [],
  source: null,
  worker: null,
});

export function stopExperiment(): void {
  experimentStore.get().worker?.terminate();
  experimentStore.change({ worker: null });
}

/** Runs the first experiment, and then the others, unless the user stops it. */
export function startExperiments(
  [experiment, ...later]: readonly FailoverExperiment[],
  source: ObservationSource,
): void {
  if (experiment === undefined) return;
  stopExperiment();
  // The seeds are always the same, so equal settings would only draw the same curve twice.
  const others = experimentStore
    .get()
    .curves.filter((curve) => !isJsonEqual(curve.experiment, experiment));
  const { worker, failed } = startWorker();
  void failed.then(stopExperiment);
  const finished: FailoverTrial[] = [];
  worker.addEventListener("message", ({ data }: MessageEvent<FailoverTrial>) => {
    if (experimentStore.get().worker !== worker) return;
    if (finished.push(data) % TRIALS_PER_UPDATE !== 0) return;
    const trials = finished.toSorted((a, b) => ascending(a.outageMs, b.outageMs));
    experimentStore.change({ curves: [{ experiment, trials }, ...others.slice(0, 1)], source });
    if (trials.length < TRIAL_COUNT) return;
    stopExperiment();
    announce(spansToText(describeCurve({ experiment, trials })));
    startExperiments(later, source);
  });
  const request: MessageToWorker = { kind: "failovers", experiment, count: TRIAL_COUNT };
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker has no origin
  worker.postMessage(request);
  experimentStore.change({ worker });
}
