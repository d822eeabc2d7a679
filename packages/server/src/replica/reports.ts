/** Tells the operator what happens to a custom state machine: switches, missing fields and divergence. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { NodeApi, NodeId, RecoveredState, Replica } from "@raftarium/node";
import { readNumberFile, writeDurably } from "../base/durable-file.ts";
import type { Log } from "../base/logger.ts";
import type { NodeConfig } from "../config/load.ts";
import type { ServiceHost } from "../rpc/host.ts";

export function divergenceText(nodeId: NodeId, index: number): string {
  return (
    `node ${nodeId} has diverged: expected log entry ${index} to have the effect that the cluster ` +
    "recorded, found another. Either apply is not deterministic, or the state machine was changed " +
    "without raising its version; correct that and restart the node " +
    "(docs/guides/upgrade-a-state-machine.md#divergence)"
  );
}

/**
 * Checks the recovered log, and reports the replica's version switches, missing fields and
 * divergence. Call this before the replica restores its snapshot.
 *
 * @throws Error if the state machine cannot apply the recovered log
 */
export function superviseReplica(
  replica: Replica,
  { id, dataDir }: Pick<NodeConfig, "id" | "dataDir">,
  recovered: RecoveredState,
  log: Log,
): void {
  replica.inspect(recovered);
  logReplica(replica, id, log);
  if (replica.isOnDisk) persistDivergence(replica, dataDir);
}

function logReplica(replica: Replica, nodeId: NodeId, log: Log): void {
  replica.listeners.add({
    onSwitched: (version, index) =>
      log.info({ version, index }, `switched to version ${version} of the state machine`),
    onDiverged: (index) => log.error({ index }, divergenceText(nodeId, index)),
    onRestored() {
      const missing = replica.versions.missingFields();
      if (missing.length === 0) return;
      log.warn(
        `expected the stored state to have every field of initial(), found no ${missing.join(", ")}; ` +
          "initial() applies only to a new cluster, so raise the version and add the fields in migrate",
      );
    },
  });
}

/**
 * Remembers a divergence across restarts for a state machine on disk, which does not find it again by
 * replaying the log. The record lapses once the state on disk is deleted or replaced by a snapshot.
 */
function persistDivergence(replica: Replica, dataDir: string): void {
  const file = join(dataDir, "diverged");
  const forget = (): void => rmSync(file, { force: true });
  const recorded = readNumberFile(file);
  const isValid = typeof recorded === "number" && recorded <= replica.startIndex;
  if (isValid && replica.stopsOnDivergence) replica.markDiverged(recorded);
  else forget();
  replica.listeners.add({
    onDiverged: (index) => writeDurably(file, `${index}\n`),
    onRestored: () => replica.divergedIndex === null && forget(),
  });
}

/** Reports a divergence to each new observer, as a failed safety check. Returns a function that stops. */
export function observeDivergence(
  replica: Replica,
  node: Pick<NodeApi<unknown>, "observe">,
  host: Pick<ServiceHost, "nodeId" | "onTimeAdvance" | "viewsSent">,
): () => void {
  let reportedViews = 0;
  return host.onTimeAdvance(() => {
    const views = host.viewsSent?.() ?? 0;
    if (replica.divergedIndex === null || views === reportedViews) return;
    reportedViews = views;
    const explanation = divergenceText(host.nodeId, replica.divergedIndex);
    node.observe({ kind: "invariant-violated", invariant: "determinism", explanation });
  });
}
