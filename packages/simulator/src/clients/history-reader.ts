/**
 * A simulated client that reads historical revisions from any node and occasionally compacts them.
 */
import { VirtualClient, onceAt } from "@raftarium/sim-environment/clients/virtual-client";
import type { RunContext } from "./run-context.ts";

const COMPACTION_SHARE = 0.1;
/** Fraction of compactions at the current revision, which also discard the latest tombstones. */
const FULL_COMPACTION_SHARE = 0.5;
/**
 * Choices for how many revisions into the past a read may go. Most are small, because old revisions
 * may be compacted.
 */
const REVISIONS_BACK = [1, 3, 10, 50];

/** Starts the client and returns a function that stops it. */
export function startHistoryReader(run: RunContext): () => void {
  const { timeline, rng, counts, responseChecker, fleet, swarm } = run;
  const client = new VirtualClient(run, "history reader");
  let stopped = swarm.pastReadUs === 0;

  function scheduleNext(): void {
    if (!stopped) timeline.after(1 + rng.tail(swarm.pastReadUs), act);
  }

  function act(): void {
    if (stopped) return;
    scheduleNext();
    const process = rng.pick(fleet.all);
    const revision = responseChecker.revision() + 1 - rng.integer(0, rng.pick(REVISIONS_BACK));
    if (revision < 1) return;
    if (process.isLeader() && rng.happens(COMPACTION_SHARE)) {
      counts.add("client had revisions forgotten");
      const isFull = rng.happens(FULL_COMPACTION_SHARE);
      const command = {
        kind: "compact",
        revision: isFull ? responseChecker.revision() : revision,
      } as const;
      return client.send(command, onceAt(process.nodeId, "write"));
    }
    const key = `k${rng.integer(1, swarm.keyCount)}`;
    const result = process.readAtRevision(key, revision);
    if (result === null) return;
    counts.add("client read at an old revision");
    responseChecker.checkHistoricalRead(process.nodeId, result.index, key, revision, result.text);
  }

  scheduleNext();
  return () => {
    stopped = true;
  };
}
