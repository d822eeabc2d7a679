/** Request and response types of the key-value state machine. The names follow etcd's API. */

/**
 * A key-value pair at one revision. The byte arrays belong to the store and must not be modified.
 */
export interface KeyValue {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The revision at which the key was created. It stays the same until the key is deleted. */
  readonly createRevision: number;
  /** The revision at which this value was written. */
  readonly modRevision: number;
  /** The number of puts since the key was created, starting at 1. */
  readonly version: number;
  /** The id of the lease that the key is attached to, if any. */
  readonly lease?: bigint | undefined;
}

/** An iterable of key-value pairs with a known length. */
export interface KeyValueIterable extends Iterable<KeyValue> {
  readonly length: number;
}

export type SortOrder = "none" | "ascend" | "descend";
export type SortTarget = "key" | "version" | "create" | "mod" | "value";

/**
 * The range [key, rangeEnd). An empty `rangeEnd` selects only `key`, and a single zero byte selects
 * all keys from `key` on. Use `prefixEnd` to select a prefix.
 */
export interface KeyRange {
  readonly key: Uint8Array;
  readonly rangeEnd?: Uint8Array;
}

export interface RangeRequest extends KeyRange {
  readonly kind: "range";
  /**
   * Maximum number of keys to return, applied after filtering and sorting. 0 or less means no
   * limit.
   */
  readonly limit?: number;
  /** The revision to read at. 0 or less means the latest revision. */
  readonly revision?: number;
  readonly sortOrder?: SortOrder;
  readonly sortTarget?: SortTarget;
  readonly keysOnly?: boolean;
  readonly countOnly?: boolean;
  /** Filters on the mod and create revisions of the returned keys. 0 disables a filter. */
  readonly minModRevision?: number;
  readonly maxModRevision?: number;
  readonly minCreateRevision?: number;
  readonly maxCreateRevision?: number;
}

export interface PutRequest {
  readonly kind: "put";
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** If true, the response includes the previous key-value pair. */
  readonly prevKv?: boolean;
  /** If true, the put keeps the current value but still creates a revision. The key must exist. */
  readonly ignoreValue?: boolean;
  /** If true, the put keeps the current lease. The key must exist. */
  readonly ignoreLease?: boolean;
  /**
   * The lease to attach the key to; the key is deleted when the lease ends. 0 or omitted means no
   * lease.
   */
  readonly lease?: bigint;
}

export interface DeleteRangeRequest extends KeyRange {
  readonly kind: "delete-range";
  /** If true, the response includes the deleted key-value pairs. */
  readonly prevKv?: boolean;
}

export type CompareResult = "equal" | "greater" | "less" | "not-equal";

/**
 * A txn condition, which must hold for every key in the range. A missing key compares as all zeros.
 */
export type Compare = KeyRange & { readonly result: CompareResult } & (
    | { readonly target: "version" | "create" | "mod"; readonly operand: number }
    | { readonly target: "lease"; readonly operand: bigint }
    /** A value compare on a missing key is always false, regardless of the operator. */
    | { readonly target: "value"; readonly operand: Uint8Array }
  );

export type Operation = RangeRequest | PutRequest | DeleteRangeRequest | TxnRequest;

/**
 * A transaction. All its compares, including nested ones, see the state before any of its writes.
 */
export interface TxnRequest {
  readonly kind: "txn";
  readonly compare: readonly Compare[];
  /** Operations that are executed in order if all compares hold. */
  readonly success: readonly Operation[];
  /** Operations that are executed in order if any compare fails. */
  readonly failure: readonly Operation[];
}

/**
 * Discards versions that were overwritten or deleted before `revision`. Reads at older revisions
 * then fail.
 */
export interface CompactRequest {
  readonly kind: "compact";
  readonly revision: number;
}

/** Creates a lease. The id is a signed 64-bit integer. */
export interface LeaseGrantRequest {
  readonly kind: "lease-grant";
  readonly id: bigint;
  /** Seconds until the lease expires unless it is renewed. */
  readonly ttl: number;
}

/** Revokes a lease and deletes its keys in a single revision. */
export interface LeaseRevokeRequest {
  readonly kind: "lease-revoke";
  readonly id: bigint;
}

/** A role's access to a key range. `key` and `rangeEnd` have the same meaning as in `KeyRange`. */
export interface Permission {
  readonly access: "read" | "write" | "readwrite";
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

/** A change to the auth store: users, roles, permissions, or whether auth is enabled. */
export interface AuthRequest {
  readonly kind: "users";
  readonly action:
    | "enable"
    | "disable"
    | "add-user"
    | "delete-user"
    | "set-password"
    | "grant-role"
    | "revoke-role"
    | "add-role"
    | "delete-role"
    | "grant-permission"
    | "revoke-permission";
  readonly user?: string;
  readonly role?: string;
  /** The user's password hash, or "" for no password. For `enable`, the key that signs tokens. */
  readonly secret?: string;
  /** The permission to grant or revoke. Revoking uses only its key range. */
  readonly permission?: Permission;
}

export type AlarmType = "no-space" | "corrupt";

export interface Alarm {
  readonly type: AlarmType;
  /** The member that the alarm is about. Any alarm applies to the whole cluster. */
  readonly memberId: bigint;
}

export interface AlarmRequest extends Alarm {
  readonly kind: "alarm";
  readonly action: "activate" | "deactivate";
}

/** A replicated command that concerns keys or leases. */
export type KeyCommand =
  | PutRequest
  | DeleteRangeRequest
  | TxnRequest
  | CompactRequest
  | LeaseGrantRequest
  | LeaseRevokeRequest;

/** Any command that is replicated through the log. */
export type Command = KeyCommand | AuthRequest | AlarmRequest;

export interface RangeResponse {
  readonly kind: "range";
  readonly revision: number;
  readonly kvs: readonly KeyValue[];
  /** The packed form of `kvs`, set for large responses. `kvs` is then built on access. */
  readonly packed?: KeyValueIterable;
  /** True if the limit truncated the result. */
  readonly more: boolean;
  /** The number of keys in the range, ignoring the limit and the filters. */
  readonly count: number;
}

export interface PutResponse {
  readonly kind: "put";
  readonly revision: number;
  readonly prevKv: KeyValue | null;
}

export interface DeleteRangeResponse {
  readonly kind: "delete-range";
  readonly revision: number;
  readonly deleted: number;
  /** The deleted key-value pairs. Empty unless the request set `prevKv`. */
  readonly prevKvs: readonly KeyValue[];
  /** The packed form of `prevKvs`, set for large responses. `prevKvs` is then built on access. */
  readonly packed?: KeyValueIterable;
}

export interface TxnResponse {
  readonly kind: "txn";
  readonly revision: number;
  readonly succeeded: boolean;
  /** One response for each operation of the executed branch. */
  readonly responses: readonly OperationResponse[];
}

export interface CompactResponse {
  readonly kind: "compact";
  readonly revision: number;
}

export interface LeaseGrantResponse {
  readonly kind: "lease-grant";
  readonly revision: number;
}

export interface LeaseRevokeResponse {
  readonly kind: "lease-revoke";
  readonly revision: number;
}

export interface UsersResponse {
  readonly kind: "users";
  readonly revision: number;
}

export interface AlarmResponse {
  readonly kind: "alarm";
  readonly revision: number;
  /** True if the alarm was active before the command. */
  readonly wasActive: boolean;
}

export type OperationResponse = RangeResponse | PutResponse | DeleteRangeResponse | TxnResponse;
export type KvResponse =
  | OperationResponse
  | CompactResponse
  | LeaseGrantResponse
  | LeaseRevokeResponse
  | UsersResponse
  | AlarmResponse;

export type KvErrorCode =
  | "invalid-argument"
  | "out-of-range"
  | "not-found"
  | "resource-exhausted"
  | "failed-precondition"
  | "permission-denied"
  | "data-loss";

export interface KvFailure {
  readonly ok: false;
  readonly code: KvErrorCode;
  /** etcd's exact error message, which its clients compare. */
  readonly message: string;
  /** True if the command took effect, and only its response was too large to be built. */
  readonly tookEffect?: true;
  readonly askedBy?: string;
}

export type KvResult<Response extends KvResponse = KvResponse> =
  | {
      readonly ok: true;
      readonly response: Response;
      /**
       * The user who sent the command and who alone may receive this result. If omitted, any client
       * may receive it.
       */
      readonly askedBy?: string;
    }
  | KvFailure;

/**
 * The limits of one node. They are checked before a command is proposed, and never change the state
 * that a command in the log produces, so they may differ between nodes.
 */
export interface KvLimits {
  /** Maximum size of an encoded command. etcd's default is 1.5 MiB. */
  readonly requestBytesMax: number;
  /**
   * Maximum length of each list in a txn; nested txns add to their parent's count. etcd's default
   * is 128.
   */
  readonly txnOperationsMax: number;
  /** The memory for the responses that are being built. Defaults to no limit. */
  readonly responseBytesMax?: number;
  /** The storage quota, which is compared with `StoreUsage.bytes`. Defaults to no quota. */
  readonly quotaBytes?: number;
  /** The quota for `StoreUsage.heapBytes`. Defaults to no quota. */
  readonly heapQuotaBytes?: number;
}

/** How the response to a read uses `KvLimits.responseBytesMax`. */
export interface ResponseMemory {
  /** The number of copies of the response that may be in memory at once. Defaults to 1. */
  readonly copies?: number;
  /** Returns the size of the responses that are built but not yet sent. */
  readonly unsentBytes?: () => number;
}

/**
 * The number of copies of a response in memory if it is collected, encoded and then concatenated
 * for sending.
 */
export const RESPONSE_COPIES_MAX = 3;

/** The maximum size of any response, as in etcd. */
export const RESPONSE_BYTES_MAX = 2 ** 31 - 1;

export const DEFAULT_LIMITS: KvLimits = {
  requestBytesMax: 1.5 * 1024 * 1024,
  txnOperationsMax: 128,
};
