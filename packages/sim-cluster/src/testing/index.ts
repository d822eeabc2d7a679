/** Test helpers that let other packages drive a simulation session. */
export { createRng } from "../../../sim-environment/src/base/rng.ts";
export type { RaftStatus } from "@raftarium/raft";
export { GroundTruth } from "./truth.ts";
export { ObservedCluster, PUT_REQUEST } from "./observed-cluster.ts";
export { SessionDriver } from "./session-driver.ts";
export { ReplayedRun, findMoment, type UnhashedMoment } from "./replayed-run.ts";
export { CALM, FAST_GRANTS } from "../../../simulator/src/testing/calm-settings.ts";
