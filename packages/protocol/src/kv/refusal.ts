/**
 * The trailers that nodes add to etcd's status code and message when they reject a request, so that
 * programs need not parse error messages.
 */

/**
 * The outcome of the request: `failed` if it has not taken effect and never will, otherwise
 * `unknown`.
 */
export const OUTCOME_HEADER = "raftarium-outcome";
/**
 * The trailer that carries a `RefusalReason`, for rejections that a client program may want to
 * handle.
 */
export const REASON_HEADER = "raftarium-reason";

/**
 * The trailer that carries human-readable advice about an error. The advice is not appended to
 * etcd's error messages because etcd clients compare those exactly.
 */
export const ADVICE_HEADER = "raftarium-advice";

/**
 * A machine-readable reason for a rejection.
 *
 * - `session-not-open`: the client must open a new session.
 * - `removed`: the node has left the cluster, but other endpoints may still be members.
 * - `members-silent`: the leader is in contact with too few voters of the proposed configuration.
 * - `stale`: the node is not keeping up with the cluster, so the call should continue at another one.
 * - `no-result`: the command was applied, but its result was not bytes, which no retry can change.
 */
export type RefusalReason =
  | "session-not-open"
  | "removed"
  | "members-silent"
  | "stale"
  | "no-result";

/**
 * Returns true if the error carries the given reason. Accepts Connect's metadata or any `Headers`
 * object.
 */
export function isRefusedFor(
  reason: RefusalReason,
  { metadata }: { readonly metadata: { get(name: string): unknown } },
): boolean {
  return metadata.get(REASON_HEADER) === reason;
}
