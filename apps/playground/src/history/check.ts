/** Judges now and then whether the answers that this page's clients got can all be true. */
import { checkLinearizable } from "@raftarium/checker";
import type { ClientHistory } from "./client-history.ts";
import { judged } from "./history-route.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";

const EVERY_MS = 2000;
/** A look may not keep the cluster's observations waiting. */
const LOOK_MS_MAX = 25;

/** Reports a broken promise once, with the moment when it was found. Returns what ends it. */
export function watchClients(
  history: ClientHistory,
  stream: Pick<ObservationStream, "emit">,
): () => void {
  let judgedCount = 0;
  let isJudging = false;
  const look = async (): Promise<void> => {
    const operations = history.operations();
    const ended = operations.filter((operation) => operation.return !== null).length;
    if (isJudging || ended === judgedCount) return;
    judgedCount = ended;
    const startMs = performance.now();
    const isOutOfTime = (): boolean => performance.now() - startMs > LOOK_MS_MAX;
    if (checkLinearizable(operations, { isOutOfTime }).verdict !== "illegal") return;
    isJudging = true;
    const { result } = await judged(history);
    isJudging = false;
    if (result.verdict !== "illegal") return;
    clearInterval(looking);
    // Others begin it with a capital letter, and the verdict's sentence may begin with a key.
    const explanation = `clients got answers that can't all be so: ${result.sentence}`;
    stream.emit(0, 1, { kind: "invariant-violated", invariant: "linearizability", explanation });
  };
  const looking = setInterval(() => void look(), EVERY_MS);
  looking.unref();
  return () => clearInterval(looking);
}
