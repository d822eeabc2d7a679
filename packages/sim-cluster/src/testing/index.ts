/** Test helpers that let other packages drive a simulation session. */
export { createRng } from "@raftarium/sim-environment/base/rng";
export type { RaftStatus } from "@raftarium/raft";
export { GroundTruth } from "./truth.ts";
export { ObservedCluster, PUT_REQUEST } from "./observed-cluster.ts";
export { SessionDriver } from "./session-driver.ts";
export { ReplayedRun, findMoment, type UnhashedMoment } from "./replayed-run.ts";
