/** Tests the permission checks of a node that is behind: a new leader, a replay and a joining node. */
import type { DescMethod } from "@bufbuild/protobuf";
import { Metadata, status as Status, type ServiceError } from "@grpc/grpc-js";
import { callUnary } from "@raftarium/grpc";
import { callBidiStream, callServerStream } from "@raftarium/grpc/testing/streams";
import { bytesOf, encodeCommand, encodePut, textOf, type AuthRequest } from "@raftarium/kv";
import { encodeOpenSession, withSessionOwner } from "@raftarium/node";
import { Election } from "@raftarium/protocol/election";
import { Auth, Cluster, KV, Lease, Maintenance, Watch } from "@raftarium/protocol/etcd";
import type { WatchResponse } from "@raftarium/protocol/etcd";
import { FORWARDED_HEADER, OPERATOR_HEADER, TOKEN_HEADER } from "@raftarium/protocol/headers";
import { SessionService, TokenService } from "@raftarium/protocol/machine";
import { ObserverService } from "@raftarium/protocol/observer";
import type { ServerStreamCall } from "@raftarium/protocol/rpc";
import { Authenticator, authRequirementOf } from "@raftarium/services";
import { NODE_LOOP } from "@raftarium/system/event-loop";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { ServerHost } from "../services/host.ts";
import { UNSIGNED_JWT } from "../testing/auth.ts";
import { createScriptedNode, rejectionOf, serveScriptedNode } from "../testing/scripted-node.ts";
import type { ScriptedNode, ServedNode } from "../testing/scripted-node.ts";
import { createCryptography } from "./cryptography.ts";

const key = bytesOf("k");
const LOCAL_READ = { key, serializable: true };
const NO_USER = "etcdserver: user name is empty";
const INVALID_TOKEN = "etcdserver: invalid auth token";
const OPERATOR_KEY = "the-operator-key";

/** The prefix lets the command pass whether or not auth is enabled. */
const asCluster = (command: Uint8Array) => Uint8Array.of(9, ...command);
const change = (request: Omit<AuthRequest, "kind">) =>
  asCluster(encodeCommand({ kind: "users", ...request }));
const put = (value: string) => asCluster(encodePut(key, bytesOf(value)));
const ENABLE = change({ action: "enable", secret: "first" });
const REPLACE_KEY = [change({ action: "disable" }), change({ action: "enable", secret: "second" })];
const SETUP = [
  put("old"),
  ...["root", "ann"].flatMap((user) => [
    change({ action: "add-user", user, secret: "hash" }),
    change({ action: "grant-role", user, role: "root" }),
  ]),
];

function withHeader(name: string, value: string) {
  const metadata = new Metadata();
  metadata.set(name, value);
  return { metadata };
}

/** Returns the credentials that a user gets from a node with this log. */
function logIn(
  name: string,
  log: readonly Uint8Array[] = [...SETUP, ENABLE],
  { jwt }: Partial<ServerHost> = {},
) {
  const node = createScriptedNode(1);
  for (const command of log) node.applyNext(command);
  const { machine } = node;
  const issuer = new Authenticator(machine, { crypto: createCryptography(), loop: NODE_LOOP, jwt });
  return withHeader(TOKEN_HEADER, issuer.issueToken(machine.users().get(name)!));
}

/** Starts node 1, which leads unless `state` says otherwise. */
function start(
  applied: readonly Uint8Array[],
  unapplied: readonly Uint8Array[],
  state: Partial<ScriptedNode> = {},
  host: Partial<ServerHost> = {},
) {
  const node = Object.assign(createScriptedNode(1), state);
  for (const command of applied) node.applyNext(command);
  node.unapplied.push(...unapplied);
  return serveScriptedNode(1, { operatorKey: OPERATOR_KEY, ...host }, {}, undefined, node);
}

const REPLAYING = { leaderId: null, knowsCommit: true };
const JOINING = { leaderId: null, voters: [] };

/** Returns the call's error message, or "" if it gets a response. */
function errorOf(node: ServedNode, method: DescMethod, request: object, options?: object) {
  if (method.methodKind === "unary") {
    return callUnary(node.client, method as never, request as never, options).then(
      () => "",
      ({ details }: ServiceError) => details,
    );
  }
  const call = callServerStream(node.client, method as never, request as never, options);
  return new Promise<string>((resolve) => {
    call.on("data", () => resolve(""));
    call.on("error", ({ details }: ServiceError) => resolve(details));
  });
}

/** Resolves once the node has received the earlier calls, which share a connection with this one. */
const received = (node: ServedNode) => errorOf(node, Maintenance.method.status, {});

function openWatch(node: ServedNode, options?: object) {
  const call = callBidiStream(node.client, Watch.method.watch, options);
  const seen: string[] = [];
  call.on("data", ({ created, cancelReason, events }: WatchResponse) => {
    if (created) seen.push(cancelReason || "created");
    seen.push(...events.map(({ kv }) => textOf(kv!.value)));
  });
  call.on("error", ({ code }: ServiceError) => seen.push(Status[code]));
  call.write({ requestUnion: { case: "createRequest", value: { key, startRevision: 1n } } });
  return seen;
}

test("a new leader with an unapplied `auth enable` answers anonymous calls only if they reveal no keys", async () => {
  const onChange = vi.fn();
  await using node = await start(SETUP, [ENABLE], { onChange });
  const member = { ID: 3n, peerURLs: ["http://127.0.0.1:1"] };
  const requests: Record<string, object> = {
    MemberAdd: { ...member, isLearner: true },
    MemberRemove: member,
    MemberUpdate: member,
    MemberPromote: { ID: 4n },
    SetVoters: { nodeIds: [1n, 2n] },
    MoveLeader: { targetID: 2n },
    Downgrade: { action: 2 },
    Compact: { revision: 1n },
  };
  node.learners = [4];
  node.active = [1, 2, 3, 4];
  const methods = [...node.services.descriptors, TokenService]
    .filter(({ name }) => name !== "StateMachineService")
    .flatMap((service) => service.methods)
    .filter((method) => /user|root/.test(authRequirementOf(method)({ action: 0 })));
  const results = methods.map(async (method) => {
    const error = await errorOf(node, method, requests[method.name] ?? {});
    return error === NO_USER ? [] : [`${method.name}${error}`];
  });
  await received(node);
  node.catchUp();
  // The hashes have the old data, as at any node that lags.
  expect((await Promise.all(results)).flat().toSorted()).toEqual(
    "Defragment Downgrade GetClusterName Hash HashKV ListTokenUses MemberList Status".split(" "),
  );
  expect(onChange).not.toHaveBeenCalled();
  expect(node.leaderId).toBe(1);
});

test("a new leader serves root once it has applied `auth enable`, and gives it a session of its own", async () => {
  await using node = await start(SETUP, [ENABLE]);
  const proposals: Uint8Array[] = [];
  const propose = node.api.propose.bind(node.api);
  node.api.propose = (command, ...rest) => (proposals.push(command), propose(command, ...rest));
  const session = errorOf(node, SessionService.method.openSession, {}, logIn("root"));
  await received(node);
  node.catchUp();
  expect(await session).toBe("");
  expect(proposals).toEqual([withSessionOwner("root", encodeOpenSession())]);
});

test("a call that times out at a leader with unapplied changes fails definitely", async () => {
  await using node = await start(SETUP, [ENABLE], {}, { requestTimeoutMs: () => 50 });
  for (const method of [Cluster.method.memberRemove, Maintenance.method.moveLeader]) {
    const call = callUnary(node.client, method as never, { ID: 3n, targetID: 2n });
    expect(await rejectionOf(call)).toMatch(/^UNAVAILABLE, failed: .* has not caught up/);
  }
});

test("a node without a leader does not propose an excluded caller's session, because it may win", async () => {
  const host = { requestTimeoutMs: () => 50 };
  await using node = await start(SETUP, [ENABLE], { leaderId: null }, host);
  expect(await errorOf(node, SessionService.method.openSession, {})).toBe("etcdserver: no leader");
  expect(node.proposalCount).toBe(0);
});

test("a membership change is checked again while it waits for the voters to respond", async () => {
  const onChange = vi.fn();
  await using node = await start(SETUP, [], { onChange, hung: [2, 3] });
  const removal = errorOf(node, Cluster.method.memberRemove, { ID: 3n });
  await received(node);
  node.applyNext(ENABLE);
  node.hung = [];
  expect(await removal).toBe(NO_USER);
  expect(onChange).not.toHaveBeenCalled();
});

test("a follower checks a backup against the rules of the state that it would send", async () => {
  await using node = await start(SETUP, [ENABLE], { leaderId: 2 });
  const backups = [undefined, logIn("root")].map((options) =>
    errorOf(node, Maintenance.method.snapshot, {}, options),
  );
  await received(node);
  node.catchUp();
  expect(await Promise.all(backups)).toEqual([NO_USER, ""]);
});

test("a follower refuses a token whose key is replaced while it catches up", async () => {
  await using node = await start([...SETUP, ENABLE], REPLACE_KEY, { leaderId: 2 });
  const errors = [Maintenance.method.snapshot, Auth.method.userList].map((method) =>
    errorOf(node, method, {}, logIn("root")),
  );
  await received(node);
  node.catchUp();
  expect(await Promise.all(errors)).toEqual([INVALID_TOKEN, INVALID_TOKEN]);
});

test("a new leader refuses a write whose token has a key that an inherited entry replaces", async () => {
  await using node = await start([...SETUP, ENABLE], REPLACE_KEY);
  const write = errorOf(node, KV.method.put, { key }, logIn("root"));
  await received(node);
  node.catchUp();
  expect([await write, node.proposalCount]).toEqual([INVALID_TOKEN, 0]);
});

test("a write that waits for a leader loses a login whose key is replaced meanwhile", async () => {
  await using node = await start([...SETUP, ENABLE], [], { leaderId: null });
  const write = errorOf(node, KV.method.put, { key }, logIn("root"));
  await received(node);
  for (const command of REPLACE_KEY) node.applyNext(command);
  node.leaderId = 1;
  expect(await write).toBe(INVALID_TOKEN);
});

test("a replay asks a peer to retry the forwarded calls that its outdated rules refuse", async () => {
  await using node = await start([...SETUP, ENABLE], REPLACE_KEY, REPLAYING);
  const options = logIn("root", [...SETUP, ENABLE, ...REPLACE_KEY]);
  options.metadata.set(FORWARDED_HEADER, "2");
  for (const method of [KV.method.put, Auth.method.authEnable])
    expect(await errorOf(node, method, { key }, options)).toContain("has not caught up");
});

test("a replay holds local reads and watch events until it has applied its auth changes", async () => {
  await using node = await start(SETUP, [ENABLE, put("new")], REPLAYING);
  const root = logIn("root");
  const reads = [undefined, root].flatMap((options) => [
    errorOf(node, KV.method.range, LOCAL_READ, options),
    errorOf(node, KV.method.rangeStream, LOCAL_READ, options),
    errorOf(node, Maintenance.method.hashKV, {}, options),
  ]);
  const [anonymous, allowed] = [openWatch(node), openWatch(node, root)];
  await expect.poll(() => [anonymous, allowed]).toEqual([["created"], ["created"]]);
  expect(await errorOf(node, Cluster.method.memberList, {})).toBe("");
  node.catchUp(1);
  expect(await Promise.all(reads)).toEqual([NO_USER, NO_USER, NO_USER, "", "", ""]);
  node.catchUp();
  await expect.poll(() => allowed).toEqual(["created", "old", "new"]);
  await expect.poll(() => anonymous).toEqual(["created", "UNAVAILABLE"]);
});

test.each([
  ["its replay has no auth change", [put("new")], true],
  ["it does not know that the change is committed", [ENABLE], false],
])("a restarted node answers a local read at once if %s", async (_, log, knowsCommit) => {
  await using node = await start(SETUP, log, { leaderId: null, knowsCommit });
  expect(await errorOf(node, KV.method.range, LOCAL_READ)).toBe("");
});

test("a node stores its commit index after each auth change, and after no other entry", async () => {
  await using node = await start(SETUP, []);
  const persist = vi.fn();
  node.api.persistCommitIndex = persist;
  const counts = [put("a"), ENABLE, put("b"), change({ action: "delete-user", user: "ann" })].map(
    (command) => (node.applyNext(command), persist.mock.calls.length),
  );
  expect(counts).toEqual([0, 1, 1, 2]);
});

test("a partly joined node holds a local read even without auth, except for the operator", async () => {
  await using node = await start([put("old")], [], JOINING, { requestTimeoutMs: () => 50 });
  // Only the configuration of a removed node has the address of a non-member.
  delete node.addresses[1];
  expect(await errorOf(node, KV.method.range, LOCAL_READ)).toContain("has not caught up");
  expect(await errorOf(node, Maintenance.method.snapshot, {})).toContain("cannot take a backup");
  const operator = withHeader(OPERATOR_HEADER, OPERATOR_KEY);
  expect(await errorOf(node, KV.method.range, LOCAL_READ, operator)).toBe("");
  node.learners = [1];
  expect(await errorOf(node, KV.method.range, LOCAL_READ)).toBe("");
});

test("a joining node without a log answers a local read", async () => {
  await using node = await start([], [], JOINING);
  delete node.addresses[1];
  expect(await errorOf(node, KV.method.range, LOCAL_READ)).toBe("");
});

test.each<[string, Partial<ServerHost>]>([
  ["built-in token", {}],
  ["JWT", { jwt: UNSIGNED_JWT }],
])("the watch of a %s does not survive a password change in a replay", async (_, host) => {
  const log = [change({ action: "set-password", user: "ann", secret: "new" }), put("new")];
  await using node = await start([...SETUP, ENABLE], log, REPLAYING, host);
  const seen = openWatch(node, logIn("ann", undefined, host));
  await expect.poll(() => seen).toEqual(["created"]);
  node.catchUp();
  await expect.poll(() => seen).toEqual(["created", "UNAVAILABLE"]);
});

test("a replay accepts no token of a key that its later entries replace", async () => {
  await using node = await start([...SETUP, ENABLE], REPLACE_KEY, { knowsCommit: true });
  const write = errorOf(node, KV.method.put, { key }, logIn("root"));
  await received(node);
  node.catchUp();
  expect(await write).toBe(INVALID_TOKEN);
  const root = logIn("root", [...SETUP, ENABLE, ...REPLACE_KEY]);
  expect(await errorOf(node, Auth.method.userList, {}, root)).toBe("");
});

/** Opens an observer stream, and waits for its first response. */
async function observe(node: ServedNode, options?: object) {
  const call = callServerStream(node.client, ObserverService.method.observe, {}, options);
  const ended = new Promise<ServiceError>((resolve) => call.on("error", resolve));
  await new Promise((resolve) => call.once("data", resolve));
  return { ended, cancel: () => call.cancel() };
}

async function startObserved(...args: Parameters<typeof start>) {
  const node = await start(...args);
  const ends: unknown[] = [];
  const observe = (call: ServerStreamCall<unknown, object>): void => {
    ends.push(vi.spyOn(call, "end"));
    call.write({});
  };
  node.services.serve(ObserverService, { observe, getProcess() {}, listCommands() {} });
  return Object.assign(node, { ends });
}

test.each([
  ["enables auth", [], ENABLE, NO_USER],
  [
    "revokes its role",
    [ENABLE],
    change({ action: "revoke-role", user: "ann", role: "root" }),
    "etcdserver: permission denied",
  ],
  ["deletes its user", [ENABLE], change({ action: "delete-user", user: "ann" }), "is old"],
])("an observer stream ends when its node %s", async (_, applied, command, message) => {
  await using node = await startObserved([...SETUP, ...applied], []);
  const excluded = await observe(node, applied.length === 0 ? undefined : logIn("ann"));
  const allowed = await observe(node, logIn("root"));
  node.applyNext(command);
  expect((await excluded.ended).details).toContain(message);
  expect(node.ends[1]).not.toHaveBeenCalled();
  node.applyNext(change({ action: "set-password", user: "root", secret: "new" }));
  expect((await allowed.ended).details).toContain("auth store is old");
});

test("an observer stream opens during a replay, and can retry if an older rule ends it", async () => {
  const log = [ENABLE, change({ action: "add-role", role: "later" })];
  await using node = await startObserved(SETUP, log, REPLAYING);
  const { ended } = await observe(node);
  node.catchUp(1);
  expect((await ended).code).toBe(Status.UNAVAILABLE);
});

const BOB = [
  change({ action: "add-user", user: "bob" }),
  change({ action: "grant-role", user: "bob", role: "root" }),
];
const BOBS_CERTIFICATE = { certifiedName: () => "bob" };

/** Starts a follower, at which every caller is bob. A read index makes it apply what it has missed. */
async function startLagging(applied: readonly Uint8Array[], missed: readonly Uint8Array[]) {
  const leader = await serveScriptedNode(2);
  onTestFinished(() => leader[Symbol.asyncDispose]());
  for (const command of [...applied, ...missed]) leader.applyNext(command);
  const follower = await start(applied, [], { leaderId: 2 }, BOBS_CERTIFICATE);
  onTestFinished(() => follower[Symbol.asyncDispose]());
  follower.addresses[2] = leader.address;
  const pending = [...missed];
  follower.onRead = (done) => {
    for (const command of pending.splice(0)) follower.applyNext(command);
    done({ kind: "ready", index: 0 });
  };
  return { leader, follower };
}

describe.each([
  ["everything", [], [...SETUP, ...BOB, ENABLE]],
  ["`auth enable`", [...SETUP, ...BOB], [ENABLE]],
  ["`user add`", [...SETUP, ENABLE], BOB],
  ["a new signing key", [...SETUP, ...BOB, ENABLE], REPLACE_KEY],
  ["a new password", [...SETUP, ...BOB, ENABLE], [change({ action: "set-password", user: "bob" })]],
])("a follower that lags behind %s", (_name, applied, missed) => {
  test.each([
    ["Put", KV.method.put, { key }],
    ["LeaseGrant", Lease.method.leaseGrant, { TTL: 60n }],
    ["RoleAdd", Auth.method.roleAdd, { name: "new" }],
  ])("has a certificate's %s proposed once, for its user", async (_method, method, request) => {
    const { leader, follower } = await startLagging(applied, missed);
    expect(await errorOf(follower, method, request)).toBe("");
    expect(leader.proposalCount).toBe(1);
  });

  test("renews a certificate's lease on a stream", async () => {
    const { follower } = await startLagging(applied, missed);
    const call = callBidiStream(follower.client, Lease.method.leaseKeepAlive);
    call.end({ ID: 7n });
    expect(await call.toArray()).toMatchObject([{ ID: 7n }]);
  });
});

test("a certificate without a user is refused as anonymous, or told to retry without a read index", async () => {
  const { follower } = await startLagging([...SETUP, ENABLE], []);
  expect(await errorOf(follower, KV.method.put, { key })).toBe(NO_USER);
  const host = { ...BOBS_CERTIFICATE, requestTimeoutMs: () => 50 };
  await using isolated = await start([...SETUP, ENABLE], [], { leaderId: null }, host);
  expect(await errorOf(isolated, Lease.method.leaseGrant, { TTL: 60n })).toContain("not caught up");
  expect(await errorOf(isolated, KV.method.range, LOCAL_READ)).toBe(NO_USER);
});

test("a new leader proposes a certificate's write only once it knows the user", async () => {
  await using node = await start([...SETUP, ...BOB], [ENABLE], {}, BOBS_CERTIFICATE);
  const error = errorOf(node, KV.method.put, { key });
  await received(node);
  node.catchUp();
  expect([await error, node.proposalCount]).toEqual(["", 1]);
});

const NEW_PASSWORD = [change({ action: "set-password", user: "ann", secret: "new" })];

test.each([
  ["a password change", "Observe", NEW_PASSWORD, Election.method.observe],
  ["a password change", "LeaseKeepAlive", NEW_PASSWORD, Lease.method.leaseKeepAlive],
  ["a new signing key", "Observe", REPLACE_KEY, Election.method.observe],
  ["a new signing key", "LeaseKeepAlive", REPLACE_KEY, Lease.method.leaseKeepAlive],
])("%s ends an idle %s", async (_change, _name, commands, method) => {
  await using node = await start([...SETUP, ENABLE], []);
  node.applyNext(asCluster(encodePut(bytesOf("e/1"), bytesOf("old"))));
  const call = callBidiStream(
    node.client,
    method as typeof Lease.method.leaseKeepAlive,
    logIn("ann"),
  );
  const isObserve = method === Election.method.observe;
  if (isObserve) call.end({ name: bytesOf("e") } as never);
  else call.write({ ID: 7n });
  const responses = call[Symbol.asyncIterator]();
  await responses.next();
  node.applyNext(change({ action: "set-password", user: "root", secret: "new" }));
  if (isObserve) node.applyNext(asCluster(encodePut(bytesOf("e/1"), bytesOf("new"))));
  else call.write({ ID: 7n });
  await responses.next();
  for (const command of commands) node.applyNext(command);
  await expect(responses.next()).rejects.toThrow(
    /UNAVAILABLE.*the password or the token signing key has changed; authenticate/,
  );
});
