/**
 * An interactive simulated cluster, in which the only faults are those that the caller injects.
 *
 *     const cluster = new SimulatedCluster({ seed: 42, nodeCount: 5, onObservation });
 *     cluster.run(2_000_000);
 *     cluster.act({ kind: "crash", nodeId: 1 });
 *     cluster.run(4_000_000);
 *     cluster.traceHash; // the same for the same seed, nodes and actions
 */
export { LAZY_CODE, type LazyCode } from "./lazy-code.ts";
export { SimulatedCluster, createClusterForRun, momentOf } from "./simulated-cluster.ts";
export type { ClusterOptions } from "./options.ts";
export { COPY_RESTORED_US } from "./copy.ts";
export type { ClusterCopy, CopiedMessage, CopiedNode, CopiedProcess } from "./copy.ts";
export type { RequestResult } from "./client.ts";
export type { ActionResult } from "./membership.ts";
export { Session, type ViewInspector } from "./session.ts";
export type {
  MessageFromSession,
  Branch,
  SavedSession,
  Moment,
  SessionResponse,
} from "./messages.ts";
export type { SimulatedRun, PlaybackSpeed, MessageToSession } from "./messages.ts";
export type { Sabotage } from "@raftarium/sim-environment/base/environment";
export type { StartingLogs } from "./starting-logs.ts";
export { runFailoverTrial, type FailoverExperiment, type FailoverTrial } from "./failover-trial.ts";
export { TimeScale } from "./time-scale.ts";
