/** The settings of the steady writer, which the writer, the nodes and the views must agree on. */

/** The steady writer is a client that sends one put at a time. Its times are in cluster time. */
export const STEADY_WRITER = {
  key: "_steady",
  /** Nodes do not report requests with this id, because the writer reports its puts itself. */
  requestId: "playground-steady-writer",
  intervalMs: 100,
  timeoutMs: 2000,
} as const;
