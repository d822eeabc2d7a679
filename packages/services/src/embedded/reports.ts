/** Tells the operator what happens to a custom state machine: switches, missing fields and divergence. */
import type { IndexRange, Replica } from "@raftarium/state-machine/replica";
import { FOUNDING_CLUSTER_VERSION } from "@raftarium/node";
import type { NodeApi, NodeId, RecoveredState } from "@raftarium/node";
import type { ServiceHost, Logger } from "../request-path/host.ts";
import { reportTimers } from "./timer-warnings.ts";

const GUIDE = "(docs/guides/upgrade-a-state-machine.md#divergence)";
const DATABASE_GUIDE = "(docs/guides/state-on-disk.md#a-database-is-ahead-of-its-log)";

const CAUSES =
  "Either code that every node runs is not deterministic, or it was changed without raising the version";

const FRESH_START =
  "In development, you can instead discard all data: stop every node and delete its dataDir";

const KEEP_BOTH =
  "First stop the node and copy both its dataDir and its database, because each may have writes that the other lacks";

type ReportingNode = Pick<NodeApi<unknown>, "basicStatus" | "configuration">;

/** Describes the node's divergence or the cluster's tie. Returns null if there is neither. */
export function differenceText(node: ReportingNode, replica: Replica): string | null {
  if (replica.health.divergedIndex !== null) return divergenceText(node.basicStatus().id, replica);
  return replica.state.tiedIndex === 0 ? null : tieText(node.configuration().voters, replica);
}

/** Explains why a node does not serve its own state. The node must have a `divergedIndex`. */
export function divergenceText(nodeId: NodeId, replica: Replica): string {
  const { isOnDisk, startIndex, health } = replica;
  const index = health.divergedIndex!;
  if (health.needsRepair) {
    return (
      `node ${nodeId} counts as diverged from log entry ${index}, because an upgrade or the operator ` +
      `has named another node's state as the cluster's; wait until it has copied that state ${GUIDE}`
    );
  }
  if (health.isAheadOfLog) {
    return (
      `node ${nodeId} has diverged: expected its log to include index ${startIndex}, which its ` +
      "database has applied, found that the database is ahead of the log. A restore or another " +
      `cluster has written the database, or the log has lost entries. ${KEEP_BOTH}. To rebuild the ` +
      `database from the log, move it aside and start the node ${DATABASE_GUIDE}`
    );
  }
  const difference =
    `node ${nodeId} has diverged: expected the state that the cluster recorded, found a difference ` +
    `at or after log entry ${index}`;
  const remedy =
    `${CAUSES}; correct that, and then restart or repair the node. If no other node is healthy, ` +
    `keep this node's state with ${repairFrom(nodeId)}`;
  // A log can grow past a database that was ahead of it, which then looks like any other difference.
  return isOnDisk
    ? `${difference}. ${KEEP_BOTH}. Check whether either was replaced ${DATABASE_GUIDE}. Otherwise the code is the cause. ${remedy} ${GUIDE}`
    : `${difference}. ${remedy}. ${FRESH_START} ${GUIDE}`;
}

export function tieText(
  voters: readonly NodeId[],
  { state, health, storesEffects }: Replica,
): string {
  const lenient = storesEffects
    ? "Proposals fail until it ends. All nodes keep answering queries from"
    : "All nodes keep serving";
  const effect = health.stopsOnTie
    ? "Proposals and linearizable queries fail until it ends"
    : `${lenient} their own states (features.stopOnTie is off), but save no snapshots`;
  return (
    `the replicas differ at or after log entry ${state.tiedIndex}: expected a majority of nodes ` +
    `${voters.join(", ")} to agree, found a tie. ${effect}. ${CAUSES}; correct that, and start all ` +
    `voters. If the tie remains, keep one node's state with ${repairFrom("ID")} ${GUIDE}`
  );
}

/** Explains why proposals fail while `switchBlocksProposals` is true. */
export function describeBlockedSwitch({ state, switchObstacle }: Replica): string {
  return (
    `expected cluster version ${FOUNDING_CLUSTER_VERSION}, found ${state.clusterVersion}, which accepts ` +
    `no commands; ${switchObstacle} (docs/guides/upgrade.md#cluster-versions)`
  );
}

/** Names the fields of `initial()` that the state lacks. Returns null if there are none. */
export function missingFieldsText({ versions }: Replica): string | null {
  const missing = versions.missingFields();
  if (missing.length === 0) return null;
  return (
    `expected the stored state to have every field of initial(), found no ${missing.join(", ")}; ` +
    `initial() applies only to a new cluster, so raise the version and add the fields in migrate. ${FRESH_START}`
  );
}

const repairFrom = (source: NodeId | "ID"): string =>
  `repair({ from: ${source} }) or \`raftarium client repair --from ${source}\``;

/** The log does not say who acknowledged the commands, so only that node can name itself. */
export function disputeText(nodeId: NodeId, { disputes }: Replica, range: IndexRange): string {
  const { firstIndex, lastIndex } = range;
  const isOwn = disputes.hasAcknowledged(range);
  return (
    `${isOwn ? `node ${nodeId}` : "the leader of that time"} returned the results of log entries ` +
    `${firstIndex} to ${lastIndex} from a state that no majority has confirmed, so they may be undone; ` +
    "once the replicas agree, query the state, and repeat the commands that it lacks. The applied " +
    `event has the index of each command ${GUIDE}`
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
  replica.listeners.add(reportTimers(replica, recovered.hardState.commitIndex, log));
  replica.inspect(recovered, record.read());
  if (replica.health.divergedIndex === null) record.forget();
  replica.listeners.add({
    onDiverged: (index) => record.write(index),
    onRepaired: () => record.forget(),
  });
}

function logReplica(replica: Replica, nodeId: NodeId, log: Logger): void {
  let growthCount = 0;
  let disputedIndex = 0;
  replica.listeners.add({
    onSwitched: (version, index) =>
      log.info(
        { version, clusterVersion: replica.state.clusterVersion, index },
        `switched to version ${version} of the state machine`,
      ),
    onDiverged: (index) => log.error({ index }, divergenceText(nodeId, replica)),
    onBug: (message, err) => log.error({ err, warning: "RAFTARIUM_EXCEPTION" }, message),
    onEffectsDiffer: () =>
      log.error(
        { warning: "RAFTARIUM_DIVERGENCE" },
        "expected the logged effects to build the state on which this leader ran its commands, found " +
          "another state, which is a bug in Raftarium; keep a copy of the data directory, check your data, and report the bug",
      ),
    onRepaired: () => log.info({}, "this node has the cluster's state again"),
    onTied: (index, voters) => log.error({ index }, tieText(voters, replica)),
    onDisputed(range) {
      // Without a majority, the same range grows with every checkpoint. With one, it grows once,
      // by the commands that were acknowledged while the first record was being committed.
      growthCount = range.firstIndex === disputedIndex ? growthCount + 1 : 0;
      disputedIndex = range.firstIndex;
      if (growthCount <= 1) log.error({ ...range }, disputeText(nodeId, replica, range));
    },
    onRestored() {
      const text = missingFieldsText(replica);
      if (text !== null) log.warn({}, text);
    },
  });
}

/**
 * Reports a divergence or a tie to each new observer as a failed safety check, and later its end. Returns
 * a function that stops.
 */
export function observeDivergence(
  replica: Replica,
  node: ReportingNode & Pick<NodeApi<unknown>, "observe">,
  host: Pick<ServiceHost, "onTimeAdvance" | "viewsSent">,
): () => void {
  const check = { kind: "invariant-violated", invariant: "determinism" } as const;
  let reported: { views: number; text: string | null } = { views: 0, text: null };
  /** The last report that has ended. An observer that reconnects may have missed that. */
  let ended: string | null = null;
  return host.onTimeAdvance(() => {
    const views = host.viewsSent?.() ?? 0;
    // The choice of a source does not show that this node is nondeterministic.
    const text = replica.health.needsRepair ? null : differenceText(node, replica);
    if (views === 0 || (views === reported.views && text === reported.text)) return;
    if (text !== reported.text) ended = reported.text;
    reported = { views, text };
    if (ended !== null) node.observe({ ...check, explanation: ended, hasEnded: true });
    if (text !== null) node.observe({ ...check, explanation: text });
  });
}
