/** The error with which the methods of an embedded node reject. */
import { withFakeDateAdvice, type CommandRejection } from "@raftarium/state-machine";

/**
 * - `rejected`: the state machine threw; `cause` has the name, message and code of its error
 * - `invalid`: an argument cannot be encoded, is too large, or does not fit this node, or a result is not bytes
 * - `refused`: the cluster does not allow the request in its current state
 * - `no-leader`: no leader was elected or reachable before the timeout
 * - `timeout`: the request reached a leader, but no response arrived in time
 * - `aborted`: the signal was aborted; `cause` is its reason
 * - `overloaded`: too many writes are pending, the disks are full, or the leader lacks memory
 * - `diverged`: this node's state differs from that of the other replicas
 * - `compacted`: the commands that a feed needs are not in this node's history
 * - `stopped`: this node has stopped; after a failure, `cause` is that failure
 */
export type RaftErrorCode =
  | "rejected"
  | "invalid"
  | "refused"
  | "no-leader"
  | "timeout"
  | "aborted"
  | "overloaded"
  | "diverged"
  | "compacted"
  | "stopped";

export class RaftError extends Error {
  override readonly name = "RaftError";
  readonly code: RaftErrorCode;
  /**
   * `failed` means that the request has not taken effect and never will, so it is safe to repeat.
   * `unknown` means that it may have taken effect or may still do so.
   */
  readonly outcome: "failed" | "unknown";

  constructor(
    code: RaftErrorCode,
    outcome: "failed" | "unknown",
    message: string,
    options?: { readonly cause?: unknown },
  ) {
    super(message, options);
    this.code = code;
    this.outcome = outcome;
  }
}

export function rejectionError({ message, ...fields }: CommandRejection): RaftError {
  const cause = Object.assign(new Error(message), fields);
  const text = `the command was rejected: ${withFakeDateAdvice(message)}`;
  return new RaftError("rejected", "failed", text, { cause });
}

/** Removes the prefix that etcd's clients need in a message, and that would mislead anyone else. */
export function withoutEtcdPrefix(message: string): string {
  return message.replace(/^(?:etcdserver|raftarium): /, "");
}
