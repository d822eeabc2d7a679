/**
 * Compares authentication and RBAC with the etcd on PATH by sending the same requests as the same
 * users. Verified with etcd 3.4.23 and 3.7.4; where etcd became stricter, Raftarium follows the
 * newer version.
 */
import { isDeepStrictEqual } from "node:util";
import type { Client } from "@grpc/grpc-js";
import type { DescMethodUnary } from "@bufbuild/protobuf";
import { bytesOf } from "@raftarium/kv";
import { Permission_Type } from "@raftarium/protocol/auth";
import { Auth, KV, Lease, Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { expect } from "vitest";
import { callNormalized, type Protocol } from "./requests.ts";
import { sharedServers, etcdTest, useServerPair } from "./server-pair.ts";

useServerPair();

const { READ, WRITE, READWRITE } = Permission_Type;
const auth = Auth.method;
const key = bytesOf;
const range = (from: string, to: string | Uint8Array = "") => ({
  key: bytesOf(from),
  rangeEnd: typeof to === "string" ? bytesOf(to) : to,
});
const NO_END = new Uint8Array(1);
/**
 * Marks a step on which etcd 3.4 behaves differently. Such a step runs only against etcd 3.7 or
 * later.
 */
const NEW_ETCD_ONLY = "new";
const grant = (name: string, permType: Permission_Type, from: string, to?: string | Uint8Array) =>
  [auth.roleGrantPermission, { name, perm: { permType, ...range(from, to) } }] as const;

const nested = (value: object) => ({ success: [{ request: { case: "requestTxn", value } }] });

type Step = readonly [DescMethodUnary, object, typeof NEW_ETCD_ONLY?];

const SETUP: readonly Step[] = [
  [auth.authStatus, {}, NEW_ETCD_ONLY],
  [auth.authenticate, { name: "root", password: "r" }],
  [auth.authEnable, {}],
  [auth.userAdd, { name: "", password: "x" }],
  [auth.userAdd, { name: "root", password: "r" }],
  [auth.userAdd, { name: "root", password: "r" }],
  [auth.authEnable, {}],
  [auth.userGrantRole, { user: "unknown", role: "root" }],
  [auth.userGrantRole, { user: "root", role: "some" }],
  [auth.userGrantRole, { user: "root", role: "root" }],
  [auth.userGrantRole, { user: "root", role: "root" }],
  [auth.roleGet, { role: "root" }],
  [auth.roleAdd, { name: "root" }],
  [auth.roleAdd, { name: "" }],
  [auth.roleAdd, { name: "some" }],
  [auth.roleAdd, { name: "some" }],
  [auth.roleAdd, { name: "é" }],
  [auth.roleAdd, { name: "a" }],
  grant("none", READ, "b"),
  grant("some", READ, "b", "c"),
  grant("some", READWRITE, "c", "d"),
  grant("some", WRITE, "c"),
  grant("some", READ, "b", "c"),
  grant("some", READ, "x", NO_END),
  [...grant("some", READ, "d", "c"), NEW_ETCD_ONLY],
  [...grant("some", READ, ""), NEW_ETCD_ONLY],
  [auth.roleGrantPermission, { name: "some" }, NEW_ETCD_ONLY],
  [auth.roleRevokePermission, { role: "some", key: key("x") }],
  [auth.roleRevokePermission, { role: "none", key: key("x") }],
  [auth.roleGet, { role: "some" }],
  [auth.roleGet, { role: "none" }],
  [auth.roleList, {}],
  [auth.userAdd, { name: "ann", password: "a" }],
  [auth.userAdd, { name: "bob", options: { noPassword: true } }],
  [auth.userGrantRole, { user: "ann", role: "some" }],
  [auth.userRevokeRole, { name: "ann", role: "a" }],
  [auth.userRevokeRole, { name: "eve", role: "a" }],
  [auth.userGet, { name: "ann" }],
  [auth.userGet, { name: "eve" }],
  [auth.userList, {}],
  [auth.userDelete, { name: "eve" }],
  [auth.userChangePassword, { name: "eve", password: "e" }],
  [KV.method.put, { key: key("a"), value: key("1") }],
  [Lease.method.leaseGrant, { ID: 7n, TTL: 100n }],
  [KV.method.put, { key: key("b"), value: key("1"), lease: 7n }],
  [auth.authStatus, {}, NEW_ETCD_ONLY],
  [auth.authEnable, {}],
];

/** Requests that change no state, so each user can send them concurrently. */
const READS: readonly Step[] = [
  [KV.method.range, range("b")],
  [KV.method.range, range("b", "d")],
  [KV.method.range, { ...range("b", "d"), serializable: true }],
  [KV.method.range, range("a")],
  [KV.method.range, range("a", "d")],
  [KV.method.range, range("b", "d\0")],
  [KV.method.range, range("b", NO_END)],
  [KV.method.range, range("x1", NO_END)],
  [KV.method.range, range("\0", NO_END)],
  [KV.method.range, range("")],
  [KV.method.range, range("c", "b")],
  [KV.method.range, range("b", "b")],
  [KV.method.range, range("c", "a")],
  [KV.method.range, range("a", "a")],
  [KV.method.range, range("d", "c")],
  [KV.method.txn, { compare: [{ key: key("a") }] }],
  [
    KV.method.txn,
    nested({ failure: [{ request: { case: "requestRange", value: range("a") } }] }),
    NEW_ETCD_ONLY,
  ],
  [Lease.method.leaseTimeToLive, { ID: 9n, keys: true }, NEW_ETCD_ONLY],
  [Lease.method.leaseTimeToLive, { ID: 9n }, NEW_ETCD_ONLY],
  [Lease.method.leaseLeases, {}, NEW_ETCD_ONLY],
  [Maintenance.method.alarm, {}, NEW_ETCD_ONLY],
  [auth.authStatus, {}, NEW_ETCD_ONLY],
  [auth.userGet, { name: "ann" }],
  [auth.userGet, { name: "root" }],
  [auth.userGet, { name: "eve" }],
  [auth.roleGet, { role: "some" }],
  [auth.roleGet, { role: "a" }],
  [auth.userList, {}],
  [auth.roleList, {}],
  [auth.roleAdd, { name: "some" }],
  [auth.userDelete, { name: "root" }],
  [auth.userRevokeRole, { name: "root", role: "root" }],
  [auth.roleDelete, { role: "root" }],
  [auth.authEnable, {}],
];

/** Requests that may change state, so authenticated users send them sequentially. */
const WRITES: readonly Step[] = [
  [KV.method.put, { key: key("c"), value: key("2") }],
  [KV.method.put, { key: key("c1"), value: key("2"), prevKv: true }],
  [KV.method.put, { key: key("b"), value: key("2") }],
  [KV.method.put, { key: key("") }],
  [KV.method.put, { key: key("c"), lease: 7n }],
  [KV.method.put, { key: key("c"), lease: 8n }],
  [KV.method.deleteRange, { ...range("c", "d"), prevKv: true }],
  [KV.method.deleteRange, range("c", "e")],
  [KV.method.txn, { failure: [{ request: { case: "requestPut", value: { key: key("a") } } }] }],
  [Lease.method.leaseRevoke, { ID: 7n }, NEW_ETCD_ONLY],
  [Lease.method.leaseGrant, { ID: 7n, TTL: 100n }, NEW_ETCD_ONLY],
  [KV.method.compact, { revision: 1n }, NEW_ETCD_ONLY],
  [Maintenance.method.alarm, { action: 2 }, NEW_ETCD_ONLY],
];

const FAILED_LOGINS: readonly Step[] = [
  [auth.authenticate, { name: "ann", password: "b" }],
  [auth.authenticate, { name: "eve", password: "" }],
];

const differences: object[] = [];

async function compare(
  [method, request, since]: Step,
  user: string,
  tokens: readonly (string | undefined)[],
  protocol: Protocol = "grpc",
): Promise<void> {
  if (since === NEW_ETCD_ONLY && sharedServers.theirMinor < 7) return;
  const [expected, found] = await Promise.all(
    [sharedServers.theirs, sharedServers.ours].map((client, side) =>
      callNormalized(client, method as never, request as never, protocol, tokens[side]),
    ),
  );
  if (!isDeepStrictEqual(found, expected)) {
    differences.push({ user, method: method.name, request, expected, found });
  }
}

function logIn(name: string, password: string): Promise<string[]> {
  return Promise.all(
    [sharedServers.theirs, sharedServers.ours].map(async (client: Client) => {
      const { token } = await callUnary(client, auth.authenticate, { name, password });
      return token;
    }),
  );
}

const NO_TOKENS = [undefined, undefined];

etcdTest("etcd and a raft-node grant and deny the same requests to the same users", async () => {
  for (const step of SETUP) await compare(step, "anonymous", NO_TOKENS);
  const root = await logIn("root", "r");
  let ann = await logIn("ann", "a");
  const invalidTokens = ["strange.1", "strange"];
  for (const step of FAILED_LOGINS) await compare(step, "anonymous", NO_TOKENS);
  const compareAll = (
    steps: readonly Step[],
    ...as: [string, readonly (string | undefined)[], Protocol?]
  ) => Promise.all(steps.map((step) => compare(step, ...as)));
  await compareAll(READS, "ann", ann);
  await compareAll(READS, "root", root);
  // Writes without a valid token are rejected and change nothing, so they can run concurrently with
  // the reads.
  await compareAll([...READS, ...WRITES], "anonymous", NO_TOKENS, "json");
  await compareAll([...READS, ...WRITES], "invalid token", invalidTokens);
  for (const step of WRITES) {
    await compare(step, "ann", ann);
    await compare(step, "root", root);
  }
  // Changing a user's password or deleting the user invalidates existing tokens.
  await compare([auth.userChangePassword, { name: "ann", password: "c" }], "root", root);
  await compare([KV.method.range, range("b")], "ann", ann);
  ann = await logIn("ann", "c");
  await compare([KV.method.range, range("b")], "ann", ann);
  await compare([auth.roleDelete, { role: "some" }], "root", root);
  await compare([KV.method.range, range("b")], "ann", ann);
  await compare([auth.userGet, { name: "ann" }], "ann", ann);
  await compare([auth.userDelete, { name: "ann" }], "root", root);
  await compare([KV.method.range, range("b")], "ann", ann);
  await compare([auth.authDisable, {}], "root", root);
  await compare([KV.method.range, range("b")], "anonymous", NO_TOKENS);
  await compare([auth.authStatus, {}, NEW_ETCD_ONLY], "anonymous", NO_TOKENS);
  expect(differences).toEqual([]);
});
