/** Aliases that keep the names of earlier releases working. */
import { createClusterTimeout } from "./timeout.ts";
import type { ClusterTimeout } from "./timeout.ts";

/** @deprecated Use `createClusterTimeout`. */
export const createPatience = createClusterTimeout;
/** @deprecated Use `ClusterTimeout`. */
export type Patience = ClusterTimeout;

export { deprecatedTextOf as textOf } from "@raftarium/bytes";
