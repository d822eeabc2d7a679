/**
 * The store's errors, with etcd's codes and messages (api/v3rpc/rpctypes). etcd clients compare the
 * message text.
 */
import type { KvErrorCode, KvFailure } from "./types.ts";

function failure(code: KvErrorCode, message: string): KvFailure {
  return { ok: false, code, message };
}

export const ERRORS = {
  emptyKey: failure("invalid-argument", "etcdserver: key is not provided"),
  keyNotFound: failure("invalid-argument", "etcdserver: key not found"),
  valueProvided: failure("invalid-argument", "etcdserver: value is provided"),
  leaseProvided: failure("invalid-argument", "etcdserver: lease is provided"),
  tooManyOperations: failure("invalid-argument", "etcdserver: too many operations in txn request"),
  duplicateKey: failure("invalid-argument", "etcdserver: duplicate key given in txn request"),
  invalidSortOption: failure("invalid-argument", "etcdserver: invalid sort option"),
  requestTooLarge: failure("invalid-argument", "etcdserver: request is too large"),
  compacted: failure("out-of-range", "etcdserver: mvcc: required revision has been compacted"),
  futureRevision: failure(
    "out-of-range",
    "etcdserver: mvcc: required revision is a future revision",
  ),
  leaseNotFound: failure("not-found", "etcdserver: requested lease not found"),
  leaseExists: failure("failed-precondition", "etcdserver: lease already exists"),
  leaseTooLong: failure("out-of-range", "etcdserver: too large lease TTL"),
  noSpace: failure("resource-exhausted", "etcdserver: mvcc: database space exceeded"),
  corrupt: failure("data-loss", "etcdserver: corrupt cluster"),
  tooManyAlarms: failure(
    "resource-exhausted",
    "raftarium: expected at most 1024 active alarms, got more; disarm some of them",
  ),
  permissionDenied: failure("permission-denied", "etcdserver: permission denied"),
  emptyUser: failure("invalid-argument", "etcdserver: user name is empty"),
  oldLogin: failure("invalid-argument", "etcdserver: revision of auth store is old"),
  invalidManagement: failure("invalid-argument", "etcdserver: invalid auth management"),
  noRootUser: failure("failed-precondition", "etcdserver: root user does not exist"),
  noRootRole: failure("failed-precondition", "etcdserver: root user does not have root role"),
  userExists: failure("failed-precondition", "etcdserver: user name already exists"),
  userNotFound: failure("failed-precondition", "etcdserver: user name not found"),
  emptyRole: failure("invalid-argument", "etcdserver: role name is empty"),
  roleExists: failure("failed-precondition", "etcdserver: role name already exists"),
  roleNotFound: failure("failed-precondition", "etcdserver: role name not found"),
  roleNotGranted: failure("failed-precondition", "etcdserver: role is not granted to the user"),
  permissionNotGiven: failure("invalid-argument", "etcdserver: permission not given"),
  permissionNotGranted: failure(
    "failed-precondition",
    "etcdserver: permission is not granted to the role",
  ),
} as const;

export function responseTooLarge(bytesMax: number): KvFailure {
  const text =
    "raftarium: the response, or the data that must be sorted for it, is too large: " +
    `expected at most ${bytesMax} bytes (this request's share of limits.responseBytesMax); ` +
    "request fewer keys at a time";
  return failure("resource-exhausted", text);
}

/**
 * Messages for requests that fail outside the store, for example on a timeout, a full disk or a
 * missing leader.
 */
export const REJECTION_MESSAGES = {
  noLeader: "etcdserver: no leader",
  notLeader: "etcdserver: not leader",
  leaderChanged: "etcdserver: leader changed",
  timedOut: "etcdserver: request timed out",
  leaderFailed: "etcdserver: request timed out, possibly due to previous leader failure",
  connectionLost: "etcdserver: request timed out, possibly due to connection lost",
  tooManyRequests: "etcdserver: too many requests",
  noSpace: ERRORS.noSpace.message,
  changing: "etcdserver: unhealthy cluster",
  stopped: "etcdserver: server stopped",
  sessionExpired: "raftarium: the session is not open; it was closed or evicted",
  answerForgotten: "raftarium: the response to this write is no longer cached in the session",
} as const;

/**
 * Human-readable advice by error message. It is separate because the messages themselves must match
 * etcd's.
 */
export const ADVICE_BY_ERROR: Readonly<Partial<Record<string, string>>> = {
  [ERRORS.emptyUser.message]:
    "authentication is enabled; pass your credentials (raftarium client and etcdctl: --user name:password)",
  [REJECTION_MESSAGES.noSpace]:
    "the store has reached its quota: delete keys, compact the history (etcdctl compact REVISION) " +
    "or raise limits.quotaBytes, and then run etcdctl alarm disarm",
  [ERRORS.corrupt.message]:
    "a client has raised the CORRUPT alarm; clear it with etcdctl alarm disarm",
  [REJECTION_MESSAGES.changing]:
    "another membership change is in progress, or the leader was just elected; try again in a moment",
};

/** Returns the error for bytes that the encoder cannot have produced. */
export function malformedEncodingError(subject: string, bytes: Uint8Array): KvFailure {
  const start = Array.from(bytes.subarray(0, 8), (byte) => byte.toString(16).padStart(2, "0"));
  return failure(
    "invalid-argument",
    `cannot read a ${subject} of ${bytes.length} bytes: ` +
      `expected one made by this version's encoder, found ${start.join(" ") || "nothing"}`,
  );
}
