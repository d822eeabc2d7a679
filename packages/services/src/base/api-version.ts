/** The etcd version that a node reports in its status, `/version`, metrics and snapshots. */

/**
 * The version of etcd's API that is served. etcd's clients reject a server that is much older than
 * they are.
 */
export const API_VERSION = "3.7.0";
