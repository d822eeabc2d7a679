/** The worker that compresses recording chunks for `compression.ts`. */
import { EMPTY_VIEW, createFold, type ClusterView, type Observation } from "@raftarium/observer";
import { compressChunk } from "@raftarium/recording";
import type { CompressionMessage } from "./compression.ts";

let keyframe: ClusterView = EMPTY_VIEW;
let observations: Observation[] = [];

/**
 * Returns the cluster view after all observations of the current recording chunk have been applied.
 */
function viewAfter(): ClusterView {
  const folding = createFold(keyframe);
  for (const observation of observations) folding.apply(observation);
  return folding.snapshot();
}

addEventListener("message", ({ data }: MessageEvent<CompressionMessage>) => {
  if (data === "all") {
    void compressChunk({ keyframe, observations }).then(
      (compressed) => postMessage(compressed),
      (error: unknown) => reportError(error),
    );
  } else if ("keyframe" in data) {
    keyframe = data.keyframe ?? viewAfter();
    observations = [];
  } else observations.push(...(JSON.parse(data.observationsJson) as Observation[]));
});
