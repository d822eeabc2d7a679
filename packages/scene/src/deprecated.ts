/** Aliases that keep the names of earlier releases working. */
import { formatLatency } from "./motion.ts";

/** @deprecated Use `formatLatency`. */
export const latencyWords = formatLatency;
