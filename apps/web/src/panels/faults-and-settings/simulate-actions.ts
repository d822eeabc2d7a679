/** Opens a simulation of the actions that were recorded on real processes. */
import type { TimedAction } from "@raftarium/faults";
import type { Referee } from "@raftarium/lessons/referee";
import { startWorker } from "../../sources/simulation.ts";
import { encodeRunUrl } from "../../sources/simulation-url.ts";
import type { MessageToWorker, RefereeResponse } from "../../sources/simulation-worker.ts";
import { showNotice } from "../../state/ui.ts";

type Rehearse = Referee["rehearse"];

/** Runs `rehearse` in a worker of its own, because the page of a live cluster has no simulator. */
async function rehearseInWorker(...args: Parameters<Rehearse>): Promise<ReturnType<Rehearse>> {
  const { worker, failed } = startWorker();
  const response = await new Promise<RefereeResponse>((resolve, reject) => {
    void failed.then(reject);
    worker.addEventListener("message", ({ data }: MessageEvent<{ answer: RefereeResponse }>) =>
      resolve(data.answer),
    );
    const request: MessageToWorker = { kind: "referee", id: 1, method: "rehearse", args };
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker has no origin
    worker.postMessage(request);
  }).finally(() => worker.terminate());
  if ("error" in response) throw new Error(response.error);
  return response.result as ReturnType<Rehearse>;
}

/** @param nodeIds the nodes before the first action. */
export async function simulateActions(
  recorded: readonly TimedAction[],
  nodeIds: readonly number[],
): Promise<void> {
  if (recorded.length === 0) return showNotice("No actions have been recorded yet.");
  showNotice("Simulating your actions…");
  const { run, atUs, differences } = await rehearseInWorker(recorded, nodeIds);
  const address = await encodeRunUrl({ run, atUs, traceHash: null }, location.href);
  if (address === null)
    return showNotice(
      "The actions do not fit into a simulation link. Save them to a file instead.",
    );
  const open = (): void => location.assign(address);
  if (differences.length === 0) return open();
  showNotice(`The simulation may differ from your run. ${differences[0]}`, {
    label: "Open it",
    run: open,
  });
}
