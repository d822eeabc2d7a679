/** Test helpers that let other packages drive a simulation session. */
export { ObservedCluster } from "./observed-cluster.ts";
export { SessionDriver } from "./session-driver.ts";
