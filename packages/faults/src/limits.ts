/** Limits of the clusters that the web UI shows, whether live or simulated. */

/** The maximum number of nodes that fit in the web UI. */
export const NODES_MAX = 9;
/** The lowest speed, in seconds of cluster time per second of wall-clock time. */
export const SPEED_MIN = 0.001;
/** The highest speed, which is real time. */
export const SPEED_MAX = 1;
