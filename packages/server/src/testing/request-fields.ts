/**
 * Classifies each field of each etcd request as implemented, rejected or redundant, with an example
 * that proves it. `request-fields.e2e.test.ts` runs the examples. Messages are written in protobuf's
 * JSON form.
 */
import type { JsonObject, JsonValue } from "@bufbuild/protobuf";

/** The state that a test case needs in addition to the common fixture. */
export type FieldTestSetup = "auth-enabled" | "full-disk" | "large-revision";

export interface FieldClassification {
  /**
   * - implemented: setting the field changes the response or the node's state.
   * - rejected: setting the field turns a successful request into an error.
   * - redundant: the field has no effect, for the reason given, and the API reference says so.
   */
  readonly kind: "implemented" | "rejected" | "redundant";
  /** The field's value. The test compares the outcome of the `base` request with and without it. */
  readonly value: JsonValue;
  readonly base: JsonObject;
  readonly setup?: FieldTestSetup | undefined;
  readonly reason?: string;
  /** Set for an enum field whose unknown values are accepted, as in etcd. */
  readonly unknownValue?: { readonly actsAs: JsonValue };
}

type Decisions = Readonly<Record<string, FieldClassification>>;

function implemented(
  value: JsonValue,
  base: JsonObject = {},
  setup?: FieldTestSetup,
): FieldClassification {
  return { kind: "implemented", value, base, setup };
}

function rejected(
  value: JsonValue,
  base: JsonObject = {},
  setup?: FieldTestSetup,
): FieldClassification {
  return { kind: "rejected", value, base, setup };
}

function redundant(reason: string, value: JsonValue, base: JsonObject = {}): FieldClassification {
  return { kind: "redundant", value, base, reason };
}

/** A scrypt hash of "new", with the lowest cost. */
const HASH_OF_NEW = "$scrypt$N=2,r=1,p=1$c2FsdA$u-h24fxeU7hYFEjVRSc5HzCddoV4gHjPk1Yzcv4GREk";

const [a, b, c, z] = [btoa("a"), btoa("b"), btoa("c"), btoa("z")];
const ALL = { key: a, rangeEnd: z };
const PUT = { requestPut: { key: z } };
const HISTORY = { ...ALL, startRevision: 2 };
const [jobs, free] = [btoa("jobs"), btoa("free")];
const LEADER = { name: jobs, key: btoa("jobs/7"), rev: 8, lease: 7 };
const URLS = ["http://127.0.0.1:4"];

/**
 * The classification of each request field, keyed by `Message.field`. A key that begins with a
 * method's name applies to that method only.
 */
export const FIELD_CLASSIFICATIONS: Decisions = {
  "RangeRequest.key": implemented(b, { key: a }),
  "RangeRequest.range_end": implemented(z, { key: a }),
  "RangeRequest.limit": implemented(1, ALL),
  "RangeRequest.revision": implemented(2, ALL),
  "RangeRequest.sort_order": implemented("DESCEND", ALL),
  "RangeRequest.sort_target": implemented("VALUE", ALL),
  "RangeRequest.serializable": implemented(true, ALL),
  "RangeRequest.keys_only": implemented(true, ALL),
  "RangeRequest.count_only": implemented(true, ALL),
  "RangeRequest.min_mod_revision": implemented(4, ALL),
  "RangeRequest.max_mod_revision": implemented(4, ALL),
  "RangeRequest.min_create_revision": implemented(3, ALL),
  "RangeRequest.max_create_revision": implemented(3, ALL),
  "RangeStream RangeRequest.sort_order": rejected("DESCEND", ALL),
  "RangeStream RangeRequest.min_mod_revision": rejected(4, ALL),
  "RangeStream RangeRequest.max_mod_revision": rejected(4, ALL),
  "RangeStream RangeRequest.min_create_revision": rejected(3, ALL),
  "RangeStream RangeRequest.max_create_revision": rejected(3, ALL),

  "PutRequest.key": implemented(b, { key: a }),
  "PutRequest.value": implemented(z, { key: a }),
  "PutRequest.lease": implemented(7, { key: a }),
  "PutRequest.prev_kv": implemented(true, { key: a }),
  "PutRequest.ignore_value": implemented(true, { key: a }),
  "PutRequest.ignore_lease": implemented(true, { key: b }),

  "DeleteRangeRequest.key": implemented(b, { key: a }),
  "DeleteRangeRequest.range_end": implemented(z, { key: a }),
  "DeleteRangeRequest.prev_kv": implemented(true, { key: a }),

  "TxnRequest.compare": implemented([{ key: a }]),
  "TxnRequest.success": implemented([PUT]),
  "TxnRequest.failure": implemented([PUT], { compare: [{ key: a }] }),
  "RequestOp.request_range": implemented(ALL),
  "RequestOp.request_put": implemented({ key: a }),
  "RequestOp.request_delete_range": implemented({ key: a }),
  "RequestOp.request_txn": implemented({ success: [PUT] }),
  "Compare.result": implemented("GREATER", { key: a }),
  "Compare.target": implemented("LEASE", { key: a }),
  "Compare.key": implemented(z, { key: a }),
  "Compare.version": implemented(2, { key: a }),
  "Compare.create_revision": implemented(2, { key: a, target: "CREATE" }),
  "Compare.mod_revision": implemented(3, { key: b, target: "MOD" }),
  "Compare.value": implemented(btoa("2"), { key: b, target: "VALUE" }),
  "Compare.lease": implemented(7, { key: b, target: "LEASE" }),
  "Compare.range_end": implemented(c, { key: a, version: 2 }),

  "CompactionRequest.revision": implemented(3, { revision: 2 }),
  "CompactionRequest.physical": redundant("There is no database file to wait for.", true, {
    revision: 2,
  }),

  "WatchRequest.create_request": implemented({ key: a }),
  "WatchRequest.cancel_request": implemented({ watchId: 5 }),
  "WatchRequest.progress_request": implemented({}),
  "WatchCreateRequest.key": implemented(b, { key: a, startRevision: 2 }),
  "WatchCreateRequest.range_end": implemented(z, { key: a, startRevision: 2 }),
  "WatchCreateRequest.start_revision": implemented(2, ALL),
  "WatchCreateRequest.progress_notify": implemented(true, ALL),
  "WatchCreateRequest.filters": {
    ...implemented(["NOPUT"], HISTORY),
    unknownValue: { actsAs: [] },
  },
  "WatchCreateRequest.prev_kv": implemented(true, HISTORY),
  "WatchCreateRequest.watch_id": implemented(3, ALL),
  "WatchCreateRequest.fragment": implemented(
    true,
    { ...ALL, startRevision: 12, prevKv: true },
    "large-revision",
  ),
  "WatchCancelRequest.watch_id": implemented(5),

  "LeaseGrantRequest.TTL": implemented(60, { ID: 9 }),
  "LeaseGrantRequest.ID": implemented(10, { ID: 9 }),
  "LeaseRevokeRequest.ID": implemented(8, { ID: 7 }),
  "LeaseKeepAliveRequest.ID": implemented(7),
  "LeaseTimeToLiveRequest.ID": implemented(7),
  "LeaseTimeToLiveRequest.keys": implemented(true, { ID: 7 }),

  "LockRequest.name": implemented(z, { name: free, lease: 7 }),
  "LockRequest.lease": implemented(8, { name: free, lease: 7 }),
  "UnlockRequest.key": implemented(LEADER.key, { key: z }),
  "CampaignRequest.name": implemented(z, { name: free, lease: 7 }),
  "CampaignRequest.lease": implemented(8, { name: free, lease: 7 }),
  "CampaignRequest.value": implemented(z, { name: free, lease: 7 }),
  "ProclaimRequest.leader": implemented(LEADER),
  "ProclaimRequest.value": implemented(z, { leader: LEADER }),
  "ResignRequest.leader": implemented(LEADER),
  "LeaderRequest.name": implemented(jobs, { name: btoa("tasks") }),
  "LeaderKey.name": redundant("The key contains the name.", z, LEADER),
  "LeaderKey.key": implemented(LEADER.key, { ...LEADER, key: z }),
  "LeaderKey.rev": implemented(LEADER.rev, { ...LEADER, rev: 2 }),
  "LeaderKey.lease": implemented(8, LEADER),
  "Resign LeaderKey.lease": redundant("The key and its revision identify the leader.", 8, LEADER),

  "MemberAddRequest.peerURLs": implemented(["http://127.0.0.1:5"], { peerURLs: URLS }),
  "MemberAddRequest.isLearner": implemented(true, { peerURLs: URLS }),
  "MemberRemoveRequest.ID": implemented(3, { ID: 2 }),
  "MemberUpdateRequest.ID": implemented(3, { ID: 2, peerURLs: URLS }),
  "MemberUpdateRequest.peerURLs": implemented(["http://127.0.0.1:5"], { ID: 2, peerURLs: URLS }),
  "MemberListRequest.linearizable": implemented(true),
  "MemberPromoteRequest.ID": implemented(4),

  "AlarmRequest.action": implemented("ACTIVATE", { alarm: "NOSPACE" }),
  "AlarmRequest.memberID": implemented(2, { action: "ACTIVATE", alarm: "NOSPACE" }),
  "AlarmRequest.alarm": {
    ...implemented("CORRUPT", {}, "full-disk"),
    unknownValue: { actsAs: "CORRUPT" },
  },
  "HashKVRequest.revision": implemented(2),
  "MoveLeaderRequest.targetID": implemented(3, { targetID: 2 }),
  "DowngradeRequest.action": rejected("ENABLE", { action: "CANCEL", version: "3.6" }),
  "DowngradeRequest.version": redundant("Only CANCEL succeeds, and it has no target.", "3.6", {
    action: "CANCEL",
  }),

  "AuthenticateRequest.name": implemented("ann", { password: "old" }, "auth-enabled"),
  "AuthenticateRequest.password": implemented("old", { name: "ann" }, "auth-enabled"),
  "AuthUserAddRequest.name": implemented("eve", { name: "bob", hashedPassword: HASH_OF_NEW }),
  "AuthUserAddRequest.password": implemented("new", { name: "bob" }),
  "AuthUserAddRequest.hashedPassword": implemented(HASH_OF_NEW, { name: "bob" }),
  "AuthUserAddRequest.options": implemented({ noPassword: true }, { name: "bob" }),
  "UserAddOptions.no_password": implemented(true),
  "AuthUserGetRequest.name": implemented("ann", { name: "root" }),
  "AuthUserDeleteRequest.name": implemented("ann", { name: "root" }),
  "AuthUserChangePasswordRequest.name": implemented("ann", { hashedPassword: HASH_OF_NEW }),
  "AuthUserChangePasswordRequest.password": implemented("new", { name: "ann" }),
  "AuthUserChangePasswordRequest.hashedPassword": implemented(HASH_OF_NEW, { name: "ann" }),
  "AuthUserGrantRoleRequest.user": implemented("ann", { user: "root", role: "idle" }),
  "AuthUserGrantRoleRequest.role": implemented("root", { user: "ann", role: "idle" }),
  "AuthUserRevokeRoleRequest.name": implemented("ann", { role: "reader" }),
  "AuthUserRevokeRoleRequest.role": implemented("reader", { name: "ann" }),
  "AuthRoleAddRequest.name": implemented("writer", { name: "other" }),
  "AuthRoleGetRequest.role": implemented("reader", { role: "idle" }),
  "AuthRoleDeleteRequest.role": implemented("reader", { role: "idle" }),
  "AuthRoleGrantPermissionRequest.name": implemented("reader", { name: "idle", perm: { key: z } }),
  "AuthRoleGrantPermissionRequest.perm": implemented({ key: a }, { name: "idle" }),
  "Permission.permType": implemented("WRITE", { key: a }),
  "Permission.key": implemented(b, { key: a }),
  "Permission.range_end": implemented(z, { key: a }),
  "AuthRoleRevokePermissionRequest.role": implemented("reader", ALL),
  "AuthRoleRevokePermissionRequest.key": implemented(a, { role: "reader", rangeEnd: z }),
  "AuthRoleRevokePermissionRequest.range_end": implemented(z, { role: "reader", key: a }),
};
