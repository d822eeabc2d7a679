/** Enables auth, and compares what a user may do with the permissions that were granted. */
import type { DescMethodUnary } from "@bufbuild/protobuf";
import { Permission_Type as Access } from "@raftarium/protocol/auth";
import { Election } from "@raftarium/protocol/election";
import {
  AlarmRequest_AlarmAction as Action,
  AlarmType,
  Auth,
  Cluster,
  KV,
  Lease,
  Maintenance,
  Watch,
} from "@raftarium/protocol/etcd";
import { OPERATOR_HEADER, TOKEN_HEADER } from "@raftarium/protocol/headers";
import { toTxnRequest } from "@raftarium/protocol/kv-client";
import { Lock } from "@raftarium/protocol/lock";
import {
  MembershipService,
  RenewalService,
  SessionService,
  TokenService,
} from "@raftarium/protocol/machine";
import type { HeaderMap } from "@raftarium/protocol/rpc";
import { REQUIRE_LEADER, sessionHeadersOf, type Coroutine } from "@raftarium/client-core";
import { encodeAscii } from "@raftarium/sim-environment/base/text";
import { under, watchOf, type ApiClient, type StepOptions } from "./api-client.ts";

const KEYS = ["p0", "p1", "p2", "p3", "p4"].map(encodeAscii);
const DENIED = /permission denied/;
const [name, role] = ["ann", "staff"];
const { method: auth } = Auth;

/** The methods that need the root role. The list is independent of the server's table. */
const ROOT_METHODS = [
  KV.method.compact,
  MembershipService.method.setVoters,
  ...Cluster.methods.filter((method) => method.name !== "MemberList"),
  ...Maintenance.methods.filter((method) => !/Status|Alarm|Snapshot/.test(method.name)),
  ...Auth.methods.filter((method) => !/Status|Authenticate/.test(method.name)),
] as DescMethodUnary[];

/** A range of `KEYS`, from `first` to before `end`. */
interface Span {
  readonly first: number;
  readonly end: number;
}
type Grant = Span & { readonly permType: Access };

export function* authScript(api: ApiClient): Coroutine {
  const { rng } = api.run;
  const anonymous = yield* api.open(Watch.method.watch, watchOf(under("p")), { headers: {} });
  yield* api.rejects(/root user does not exist/, auth.authEnable, {});
  for (const user of ["root", name]) yield* api.call(auth.userAdd, { name: user, password: "old" });
  yield* api.rejects(/not enabled/, auth.authenticate, { name, password: "old" });
  yield* api.rejects(/does not have root role/, auth.authEnable, {});
  yield* api.call(auth.userGrantRole, { user: "root", role: "root" });
  yield* api.call(auth.roleAdd, { name: role });
  yield* api.call(auth.userGrantRole, { user: name, role });
  yield* api.call(auth.authEnable, {});
  yield* api.call(KV.method.put, { key: KEYS[0]! });
  const user = yield* logIn(api, name, "old");
  const root = { ...(yield* logIn(api, "root", "old")), nodeId: 1 };
  const loginMs = api.connection.timers.nowMs();
  const { ID: expiring } = yield* api.call(Lease.method.leaseGrant, { TTL: 2n }, user);
  yield* checkWatch(api, user, under("p"), false);
  const grants = new Map<string, Grant>();
  for (let count = 0; count < 3; count += 1) {
    const span = sampleSpan(api);
    const permType = rng.pick([Access.READ, Access.WRITE, Access.READWRITE]);
    yield* api.call(auth.roleGrantPermission, { name: role, perm: { ...rangeOf(span), permType } });
    grants.set(`${span.first} ${span.end}`, { ...span, permType });
  }
  api.expect(
    "the permissions",
    (yield* api.call(auth.roleGet, { role }, user)).perm.length,
    grants.size,
  );
  api.expect("the roles", (yield* api.call(auth.userGet, { name }, user)).roles, [role]);
  for (let count = 0; count < 12; count += 1) yield* checkAccess(api, user, [...grants.values()]);
  for (const method of rng.shuffled(ROOT_METHODS).slice(0, 6))
    yield* api.rejects(DENIED, method, {}, user);
  for (const step of rng.shuffled(rejectedSteps(api, user)).slice(0, 10)) yield* step;
  yield* checkUnderAlarm(api, user);
  yield* checkSessionOwner(api, user);
  yield* checkRevocation(api, user);
  api.expect(
    "the events of an anonymous watch",
    anonymous.responses.flatMap(({ events }) => events),
    [],
  );
  yield* api.until("a lease to expire", () =>
    api.run.fleet.all.every(({ running }) => !running?.kv.leases().get(expiring)),
  );
  if (rng.happens(0.5)) return yield* checkTokenSharing(api, root, loginMs);
  yield* api.call(auth.authDisable, {}, root);
  yield* api.call(KV.method.put, { key: KEYS[0]! }, { headers: {} });
  yield* api.call(auth.authEnable, {});
  yield* api.rejects(/invalid auth token/, auth.userList, {}, root);
}

function* logIn(api: ApiClient, user: string, password: string): Coroutine<{ headers: HeaderMap }> {
  const { token } = yield* api.call(
    auth.authenticate,
    { name: user, password },
    { headers: REQUIRE_LEADER },
  );
  return {
    headers: api.run.rng.happens(0.5)
      ? { [TOKEN_HEADER]: token }
      : { authorization: `Bearer ${token}` },
  };
}

function sampleSpan({ run: { rng } }: ApiClient): Span {
  const first = rng.integer(0, KEYS.length - 2);
  return { first, end: rng.integer(first + 1, KEYS.length - 1) };
}

function rangeOf({ first, end }: Span): { key: Uint8Array; rangeEnd: Uint8Array } {
  return { key: KEYS[first]!, rangeEnd: KEYS[end]! };
}

/** Makes a random request, which must succeed exactly if the grants cover it. */
function* checkAccess(api: ApiClient, user: StepOptions, grants: readonly Grant[]): Coroutine {
  const { rng } = api.run;
  const may = (access: Access, { first, end }: Span): boolean =>
    first === end ||
    (grants.some(
      (grant) =>
        [access, Access.READWRITE].includes(grant.permType) &&
        grant.first <= first &&
        first < grant.end,
    ) &&
      may(access, { first: first + 1, end }));
  const check = (isAllowed: boolean, method: DescMethodUnary, request: object): Coroutine =>
    api.rejects(isAllowed ? null : DENIED, method, request as never, user);
  const [span, other, prevKv] = [sampleSpan(api), sampleSpan(api), rng.happens(0.4)];
  const [range, key, single] = [rangeOf(span), KEYS[span.first]!, { ...span, end: span.first + 1 }];
  const mayChange = (changed: Span): boolean =>
    may(Access.WRITE, changed) && (!prevKv || may(Access.READ, changed));
  switch (rng.pick(["range", "put", "delete", "txn", "lease", "watch"] as const)) {
    case "range":
      return yield* check(may(Access.READ, span), KV.method.range, {
        ...range,
        serializable: rng.happens(0.5),
      });
    case "put":
      return yield* check(mayChange(single), KV.method.put, { key, prevKv });
    case "delete":
      return yield* check(mayChange(span), KV.method.deleteRange, { ...range, prevKv });
    case "txn": {
      const compare = [
        { ...rangeOf(other), target: "version", result: "equal", operand: 0 },
      ] as const;
      const inner = rng.pick([
        { kind: "put", key, value: key, prevKv },
        { kind: "range", ...range },
      ] as const);
      const [success, failure] = rng.shuffled([[inner], []]);
      const isAllowed =
        may(Access.READ, other) &&
        (inner.kind === "put" ? mayChange(single) : may(Access.READ, span));
      return yield* check(
        isAllowed,
        KV.method.txn,
        toTxnRequest({ kind: "txn", compare, success: success!, failure: failure! }),
      );
    }
    case "lease": {
      const { ID } = yield* api.call(Lease.method.leaseGrant, { TTL: 1000n }, user);
      yield* api.call(KV.method.put, { key, lease: ID });
      const mayAttach =
        may(Access.WRITE, single) && may(Access.WRITE, { ...other, end: other.first + 1 });
      yield* check(may(Access.READ, single), Lease.method.leaseTimeToLive, { ID, keys: true });
      yield* check(may(Access.WRITE, single), RenewalService.method.renew, { ID });
      yield* check(mayAttach, KV.method.put, { key: KEYS[other.first], lease: ID });
      return yield* check(may(Access.WRITE, single), Lease.method.leaseRevoke, { ID });
    }
    case "watch":
      return yield* checkWatch(api, user, range, may(Access.READ, span));
  }
}

/** Creates a watch as two kinds of client, both of which get etcd's text for a refusal. */
function* checkWatch(
  api: ApiClient,
  user: StepOptions,
  range: object,
  isAllowed: boolean,
): Coroutine {
  for (const agent of ["connect-es", "grpc-go"]) {
    const headers = { ...user.headers, "user-agent": agent };
    const watch = yield* api.open(Watch.method.watch, watchOf(range), { headers });
    yield* api.until("a watch to be created", () => watch.responses.length > 0);
    const { canceled, cancelReason } = watch.responses[0]!;
    const prefix = "rpc error: code = PermissionDenied desc = ";
    api.expect(
      "the refusal of a watch",
      [canceled, cancelReason],
      isAllowed ? [false, ""] : [true, `${prefix}etcdserver: permission denied`],
    );
    watch.cancel();
  }
}

function rejectedSteps(api: ApiClient, user: { headers: HeaderMap }): Coroutine[] {
  const key = KEYS[0]!;
  const forged = { headers: { [TOKEN_HEADER]: `${Object.values(user.headers)[0]}x` } };
  return [
    api.rejects(/user name is empty/, KV.method.put, { key }, { headers: {} }),
    api.rejects(
      /user name is empty/,
      KV.method.range,
      { key },
      { headers: { [OPERATOR_HEADER]: "x" } },
    ),
    api.rejects(/user name is empty/, Cluster.method.memberList, {}, { headers: {} }),
    api.rejects(/invalid auth token/, KV.method.put, { key }, forged),
    api.rejects(/invalid auth token/, KV.method.range, { key }, forged),
    api.rejects(/authentication failed/, auth.authenticate, { name, password: "wrong" }),
    api.rejects(/authentication failed/, auth.authenticate, { name: "nobody", password: "old" }),
    api.rejects(DENIED, Maintenance.method.alarm, { action: Action.DEACTIVATE }, user),
    api.rejects(null, Maintenance.method.alarm, {}, user),
    api.rejects(DENIED, Election.method.leader, { name: encodeAscii("q") }, user),
    api.rejects(/invalid auth token/, KV.method.put, { key }, { headers: { [TOKEN_HEADER]: "x" } }),
    checkEmptyPassword(api),
    api.rejects(DENIED, Lock.method.lock, { name: encodeAscii("q") }, user),
    api.rejects(/already exists/, auth.userAdd, { name, options: { noPassword: true } }),
    api.rejects(/already exists/, auth.roleAdd, { name: role }),
    api.rejects(/scrypt/, auth.userAdd, { name: "bob", hashedPassword: "$2a$" }),
    api.rejects(/is empty/, auth.userAdd, {}),
    api.rejects(/is empty/, auth.roleAdd, {}),
    api.rejects(/invalid auth management/, auth.userDelete, { name: "root" }),
    api.rejects(/invalid auth management/, auth.userRevokeRole, { name: "root", role: "root" }),
    api.rejects(/invalid auth management/, auth.roleDelete, { role: "root" }),
    api.rejects(/invalid auth management/, auth.roleGrantPermission, { name: role, perm: {} }),
    api.rejects(/not given/, auth.roleGrantPermission, { name: role }),
    api.rejects(/not granted/, auth.roleRevokePermission, { role, key }),
    api.rejects(/not granted/, auth.userRevokeRole, { name, role: "root" }),
    api.rejects(/not found/, auth.userGrantRole, { user: name, role: "none" }),
    ...[auth.userGet, auth.userDelete, auth.roleGet, auth.roleDelete].map((method) =>
      api.rejects(/not found/, method as DescMethodUnary, {}),
    ),
  ];
}

/** Checks that an alarm does not replace the permissions, and that no permission lifts an alarm. */
function* checkUnderAlarm(api: ApiClient, user: StepOptions): Coroutine {
  const { rng } = api.run;
  const alarm = { alarm: rng.pick([AlarmType.NOSPACE, AlarmType.CORRUPT]), memberID: 1n };
  const key = encodeAscii("secret");
  yield* api.call(Maintenance.method.alarm, { ...alarm, action: Action.ACTIVATE });
  yield* api.rejects(DENIED, KV.method.deleteRange, { key }, user);
  yield* api.rejects(DENIED, KV.method.range, { key }, user);
  yield* api.rejects(DENIED, rng.pick(ROOT_METHODS), {}, user);
  yield* api.rejects(/space exceeded|corrupt/, Lease.method.leaseGrant, { TTL: 5n }, user);
  yield* api.call(Maintenance.method.alarm, { ...alarm, action: Action.DEACTIVATE });
}

/** Checks that a node offers its peers the use of a token that is ten seconds old. */
function* checkTokenSharing(api: ApiClient, root: StepOptions, loginMs: number): Coroutine {
  yield* api.sleep(Math.max(0, loginMs + 10_100 - api.connection.timers.nowMs()));
  const { uses } = yield* api.call(TokenService.method.listTokenUses, {}, root);
  api.expect("whether the node shares the use of a token", uses.length > 0, true);
}

/** Checks that a change to an empty password disables logins. */
function* checkEmptyPassword(api: ApiClient): Coroutine {
  yield* api.call(auth.userAdd, { name: "eve", password: "old" });
  yield* api.call(auth.userChangePassword, { name: "eve" });
  yield* api.rejects(/authentication failed/, auth.authenticate, { name: "eve" });
}

/** Checks that a user cannot obtain the cached response to another user's write. */
function* checkSessionOwner(api: ApiClient, user: StepOptions): Coroutine {
  const root = yield* logIn(api, "root", "old");
  const { session } = yield* api.call(SessionService.method.openSession, {}, root);
  const position = sessionHeadersOf({ session, sequence: 1, answeredThrough: 0 });
  const [own, foreign] = [root, user].map(({ headers }) => ({
    headers: { ...headers, ...position },
  }));
  const put = { key: encodeAscii("secret"), prevKv: true };
  const { header } = yield* api.call(KV.method.put, put, own);
  yield* api.rejects(/permission denied|not open/, KV.method.put, put, foreign);
  yield* api.attempt(SessionService.method.closeSession, { session }, user);
  api.expect(
    "the revision of a retry",
    (yield* api.call(KV.method.put, put, own)).header!.revision,
    header!.revision,
  );
}

/** Takes a permission or a login away, which must affect requests and open watches at once. */
function* checkRevocation(api: ApiClient, user: StepOptions): Coroutine {
  const key = encodeAscii("pw");
  yield* api.call(auth.roleGrantPermission, {
    name: role,
    perm: { key, permType: Access.READWRITE },
  });
  const watch = yield* api.open(Watch.method.watch, watchOf({ key }), user);
  yield* api.until("a watch to be created", () => watch.responses.length > 0);
  const [change, error, asksForLogin] = api.run.rng.pick<[Coroutine<unknown>, RegExp, boolean]>([
    [api.call(auth.roleRevokePermission, { role, key }), DENIED, false],
    [api.call(auth.userRevokeRole, { name, role }), DENIED, false],
    [api.call(auth.roleDelete, { role }), DENIED, false],
    [api.call(auth.userDelete, { name }), /invalid auth token/, false],
    [api.call(auth.userChangePassword, { name, password: "new" }), /invalid auth token/, true],
  ]);
  // A node that learns of the change only while it waits for a read must still refuse that read.
  const read = yield* api.withIsolatedNode(function* (nodeId) {
    yield* change;
    return yield* api.open(KV.method.range, { key }, { ...user, nodeId });
  });
  if (read === undefined) yield* change;
  else
    api.expect("whether a lagging node served a read", (yield* api.statusOf(read)) === "", false);
  yield* api.rejects(error, KV.method.put, { key }, user);
  yield* api.rejects(error, KV.method.range, { key }, user);
  yield* api.call(KV.method.put, { key }, asksForLogin ? yield* logIn(api, name, "new") : {});
  const hasEnded = (): boolean => watch.error?.details.includes("no valid login") === true;
  yield* api.until(
    "the end of a watch",
    () => watch.responses.length > 1 || (asksForLogin && hasEnded()),
  );
  if (asksForLogin) api.expect("the responses after a password change", watch.responses.length, 1);
  else api.expect("the cancellation of a watch", watch.responses[1]!.canceled, true);
}
