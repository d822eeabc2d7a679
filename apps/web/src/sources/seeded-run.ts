/**
 * The observation source for URLs such as `?life=42&nodes=5&seconds=20`. It replays a seeded run of
 * `pnpm simulate` and displays the end of the run, which is the invariant violation if there was
 * one.
 */
import { NODES_MAX } from "@raftarium/faults";
import { IS_CORE_EDITED, withEditedNodes } from "../base/edited-core.ts";
import { recordedCommands } from "../commands/types.ts";
import type { ObservationSource } from "../state/source.ts";
import { showNotice } from "../state/ui.ts";
import type { SeededRunMessage } from "./replay-seeded-run.ts";
import type { SeededRun } from "./seeded-run-url.ts";
import { startWorker } from "./simulation.ts";

function validateRun({ seed, nodeCount, seconds }: SeededRun): string | null {
  if (!Number.isSafeInteger(seed)) return `expected 'life' to be a seed, got ${seed}`;
  if (!(Number.isInteger(nodeCount) && nodeCount >= 1 && nodeCount <= NODES_MAX)) {
    return `expected 'nodes' to be from 1 to ${NODES_MAX}, got ${nodeCount}`;
  }
  if (seconds > 0 && seconds <= 600) return null;
  return `expected 'seconds' to be from 0 to 600, got ${seconds}`;
}

export function createSeededRunSource(run: SeededRun): ObservationSource {
  return {
    commands: recordedCommands,
    start(timeline) {
      const problem = validateRun(run);
      if (problem !== null) {
        timeline.setConnection({ state: "lost", detail: `This link is damaged: ${problem}.` });
        return () => undefined;
      }
      const { worker, failed } = startWorker();
      void failed.then(({ message }) => timeline.setConnection({ state: "lost", detail: message }));
      // The clock starts with the run, as that of `simulate` does. An origin of 0 would mean "unknown".
      timeline.begin([], performance.now(), 1);
      timeline.skipHistory();
      worker.addEventListener("message", ({ data }: MessageEvent<SeededRunMessage>) => {
        if ("observations" in data) {
          timeline.push(withEditedNodes(data.observations), performance.now());
          return;
        }
        worker.terminate();
        if (data.traceHash !== run.traceHash) {
          showNotice(
            run.traceHash === null
              ? "If another version made this link, its seed gave a different run there."
              : "Another version made this link, and its seed gave a different run there.",
          );
        }
        timeline.end();
        timeline.setConnection({ state: "recorded", detail: "This run has ended." });
        timeline.seek(data.simulatedUs);
      });
      // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker has no origin
      worker.postMessage({ kind: "seeded-run", run: { ...run, allowsResends: IS_CORE_EDITED } });
      return () => worker.terminate();
    },
  };
}
