/** Aliases that keep the names of earlier releases working. */
import { formatList } from "./reasons.ts";
import { durableReplicaCount } from "./replicas.ts";

/** @deprecated Use `durableReplicaCount`. */
export const disksWith = durableReplicaCount;
/** @deprecated Use `formatList`. */
export const listWords = formatList;
