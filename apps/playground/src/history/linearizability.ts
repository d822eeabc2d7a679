/** Periodically checks the history of the gateway's clients for linearizability. */
import { checkLinearizable } from "@raftarium/linearizability";
import type { ClientHistory } from "./client-history.ts";
import { checkHistory } from "./history-route.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";

const CHECK_INTERVAL_MS = 2000;
/**
 * The time budget of one linearizability check. It is limited because a check blocks the event loop
 * and so delays observations.
 */
const CHECK_MS_MAX = 25;

/**
 * Starts the periodic check, which emits at most one violation. Returns a function that stops it.
 */
export function monitorLinearizability(
  history: ClientHistory,
  stream: Pick<ObservationStream, "emit">,
): () => void {
  let checkedCount = 0;
  let isChecking = false;
  const check = async (): Promise<void> => {
    const operations = history.operations();
    const completedCount = operations.filter((operation) => operation.return !== null).length;
    if (isChecking || completedCount === checkedCount) return;
    checkedCount = completedCount;
    const startMs = performance.now();
    const isOutOfTime = (): boolean => performance.now() - startMs > CHECK_MS_MAX;
    if (checkLinearizable(operations, { isOutOfTime }).verdict !== "illegal") return;
    isChecking = true;
    const { result } = await checkHistory(history);
    isChecking = false;
    if (result.verdict !== "illegal") return;
    clearInterval(timer);
    // The explanation needs this prefix, because its first letter is later capitalized and the
    // checker's sentence may start with a key.
    const explanation = `clients received responses that are not linearizable: ${result.sentence}`;
    stream.emit(0, 1, { kind: "invariant-violated", invariant: "linearizability", explanation });
  };
  const timer = setInterval(() => void check(), CHECK_INTERVAL_MS);
  timer.unref();
  return () => clearInterval(timer);
}
