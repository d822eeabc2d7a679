/** Tells the operator what happens to a custom state machine: switches, missing fields and divergence. */
import type { IndexRange, NodeApi, NodeId, RecoveredState, Replica } from "@raftarium/node";
import type { ServiceHost, Logger } from "../rpc/host.ts";

const GUIDE = "(docs/guides/upgrade-a-state-machine.md#divergence)";

/** Explains why a node does not serve its own state. The node must have a `divergedIndex`. */
export function divergenceText(nodeId: NodeId, { needsRepair, verifier }: Replica): string {
  const index = verifier.divergedIndex!;
  if (needsRepair) {
    return (
      `node ${nodeId} counts as diverged from log entry ${index}, because the operator has named ` +
      `another node's state as the cluster's; wait until it has copied that state ${GUIDE}`
    );
  }
  return (
    `node ${nodeId} has diverged: expected the state that the cluster recorded, found a difference ` +
    `at or after log entry ${index}. Either apply is not deterministic, or the state machine was ` +
    `changed without raising its version; correct that, and then restart or repair the node ${GUIDE}`
  );
}

export function tieText(index: number): string {
  return (
    `the replicas differ at or after log entry ${index}: expected a majority of the voters to agree, ` +
    "found a tie. All nodes keep serving, but save no snapshots; start the missing voters, or " +
    `correct the cause and repair the cluster from a node of your choice ${GUIDE}`
  );
}

export function disputeText({ firstIndex, lastIndex }: IndexRange): string {
  return (
    `the results of the commands in log entries ${firstIndex} to ${lastIndex} came from a replica ` +
    `that differs or could not be compared, so they may be undone; check their effects ${GUIDE}`
  );
}

/** Remembers a divergence that the stored state includes, which a replay would not find. */
export interface DivergenceRecord {
  read(): number | null;
  write(index: number): void;
  forget(): void;
}

/**
 * Checks the recovered log, and reports the replica's version switches, missing fields and
 * divergence. Call this before the replica restores its snapshot.
 *
 * @throws Error if the state machine cannot apply the recovered log
 */
export function superviseReplica(
  replica: Replica,
  nodeId: NodeId,
  record: DivergenceRecord,
  recovered: RecoveredState,
  log: Logger,
): void {
  logReplica(replica, nodeId, log);
  replica.inspect(recovered, record.read());
  if (replica.verifier.divergedIndex === null) record.forget();
  replica.listeners.add({
    onDiverged: (index) => record.write(index),
    onRepaired: () => record.forget(),
  });
}

function logReplica(replica: Replica, nodeId: NodeId, log: Logger): void {
  let disputedIndex = 0;
  replica.listeners.add({
    onSwitched: (version, index) =>
      log.info(
        { version, clusterVersion: replica.state.clusterVersion, index },
        `switched to version ${version} of the state machine`,
      ),
    onDiverged: (index) => log.error({ index }, divergenceText(nodeId, replica)),
    onRepaired: () => log.info({}, "this node has the cluster's state again"),
    onTied: (index) => log.error({ index }, tieText(index)),
    onDisputed(range) {
      // Without a majority, the same range grows with every checkpoint.
      const isGrowing = range.firstIndex === disputedIndex;
      disputedIndex = range.firstIndex;
      if (!isGrowing) log.error({ ...range }, disputeText(range));
    },
    onRestored() {
      const missing = replica.versions.missingFields();
      if (missing.length === 0) return;
      log.warn(
        {},
        `expected the stored state to have every field of initial(), found no ${missing.join(", ")}; ` +
          "initial() applies only to a new cluster, so raise the version and add the fields in migrate",
      );
    },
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
    // The choice of a source does not show that this node is nondeterministic.
    const hasDiverged = replica.verifier.divergedIndex !== null && !replica.needsRepair;
    if (!hasDiverged || views === reportedViews) return;
    reportedViews = views;
    const explanation = divergenceText(host.nodeId, replica);
    node.observe({ kind: "invariant-violated", invariant: "determinism", explanation });
  });
}
