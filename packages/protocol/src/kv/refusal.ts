/**
 * What nodes say of a refusal in its trailers, beside etcd's code and text: for programs, which
 * must not read sentences.
 */

/** `failed` (it has not taken effect and never will) or `unknown`. */
export const OUTCOME_HEADER = "raftarium-outcome";
/** A `RefusalReason`, where a program may want to act on it. */
export const REASON_HEADER = "raftarium-reason";

/**
 * What to do, for people. It follows no text of etcd's, because its clients compare that as a whole.
 */
export const ADVICE_HEADER = "raftarium-advice";

/**
 * `session-not-open`: open another session. `removed`: the node left the cluster, others may be
 * members. `members-silent`: the leader hears too few of those who would vote after the change.
 */
export type RefusalReason = "session-not-open" | "removed" | "members-silent";

/** Whether an error names this reason. Metadata of Connect; Headers will do as well. */
export function isRefusedFor(
  reason: RefusalReason,
  { metadata }: { readonly metadata: { get(name: string): unknown } },
): boolean {
  return metadata.get(REASON_HEADER) === reason;
}
