/** The supervisor's error type. Its code tells the caller what kind of failure occurred. */

export type SupervisorErrorCode =
  /** No node has the given id. */
  | "unknown-node"
  /** The operation is not allowed in the node's current state. */
  | "wrong-health"
  /** The process exited or timed out before it reported that it is listening. */
  | "start-failed"
  /** The operation is not supported on this platform. */
  | "unsupported"
  /** A required port is in use. */
  | "port-in-use";

export class SupervisorError extends Error {
  override readonly name = "SupervisorError";
  readonly code: SupervisorErrorCode;

  constructor(code: SupervisorErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}
