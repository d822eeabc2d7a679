/** Re-exports the history test helpers for programs that import them from this package. */
export * from "@raftarium/linearizability/testing";
