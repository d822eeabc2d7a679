/**
 * Tests RBAC by calling every method anonymously and as a user with permissions for other keys. New
 * methods are covered automatically; one that checks key permissions needs an entry in `FORBIDDEN`.
 */
import { create, fromBinary, type DescMethod } from "@bufbuild/protobuf";
import { Metadata, status as Status, type ServiceError } from "@grpc/grpc-js";
import {
  ALARM_TYPES,
  DEFAULT_LIMITS,
  ERRORS,
  bytesOf,
  encodeCommand,
  encodePut,
  type AlarmType,
  type KvLimits,
} from "@raftarium/kv";
import { encodeOpenSession, loggedCommand } from "@raftarium/node";
import { Permission_Type } from "@raftarium/protocol/auth";
import { Election } from "@raftarium/protocol/election";
import {
  Auth,
  KV,
  Lease,
  Maintenance,
  Watch,
  AlarmRequest_AlarmAction as Action,
  type WatchResponse,
} from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { callUnary } from "@raftarium/grpc";
import { callBidiStream, callServerStream } from "@raftarium/grpc/testing/streams";
import { SEQUENCE_HEADER, SESSION_HEADER, TOKEN_HEADER } from "@raftarium/protocol/headers";
import { RenewalService, SessionService, TokenService } from "@raftarium/protocol/machine";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { failed, authRequirementOf } from "@raftarium/services";
import type { ServerHost } from "../services/host.ts";
import { messageOfCancelReason } from "../testing/auth.ts";
import { serveScriptedNode, type ServedNode } from "../testing/scripted-node.ts";

const secret = bytesOf("secret");
const lease = 7n;
const leader = { name: secret, key: secret, rev: 2n, lease };

/**
 * For each method that checks key permissions, a request that the user ann is not permitted to
 * make.
 */
const FORBIDDEN: Readonly<Record<string, object>> = {
  "KV.Range": { key: secret },
  "KV.RangeStream": { key: secret },
  "KV.Put": { key: secret },
  "KV.DeleteRange": { key: secret },
  "KV.Txn": { success: [{ request: { case: "requestPut", value: { key: secret } } }] },
  "Watch.Watch": { requestUnion: { case: "createRequest", value: { key: secret } } },
  "Lease.LeaseRevoke": { ID: lease },
  "Lease.LeaseKeepAlive": { ID: lease },
  "Lease.LeaseTimeToLive": { ID: lease, keys: true },
  "Lease.LeaseLeases": {},
  "RenewalService.Renew": { ID: lease },
  "Lock.Lock": { name: secret, lease },
  "Lock.Unlock": { key: secret },
  "Election.Campaign": { name: secret, lease },
  "Election.Proclaim": { leader },
  "Election.Leader": { name: secret },
  "Election.Observe": { name: secret },
  "Election.Resign": { leader },
  "Auth.UserGet": { name: "root" },
  "Auth.RoleGet": { role: "root" },
};

let node: ServedNode;
const tokens = new Map([["forger", "forged.token"]]);

async function change(method: string, request: object): Promise<void> {
  const found = Auth.methods.find(({ name }) => name === method)!;
  await callUnary(node.client, found as never, request as never, callOptionsFor("root"));
}

function callOptionsFor(user: string) {
  const metadata = new Metadata();
  const token = tokens.get(user);
  if (token !== undefined) metadata.set(TOKEN_HEADER, token);
  return { metadata };
}

beforeAll(async () => {
  node = await serveScriptedNode(1);
  for (const name of ["root", "ann"]) await change("UserAdd", { name, password: `${name}'s` });
  await change("UserGrantRole", { user: "root", role: "root" });
  await change("RoleAdd", { name: "some" });
  await change("UserGrantRole", { user: "ann", role: "some" });
  const perm = { permType: Permission_Type.READWRITE, key: bytesOf("a"), rangeEnd: bytesOf("b") };
  await change("RoleGrantPermission", { name: "some", perm });
  await callUnary(node.client, Lease.method.leaseGrant, { ID: lease, TTL: 100n });
  await callUnary(node.client, KV.method.put, { key: secret, lease });
  await change("AuthEnable", {});
  for (const name of ["root", "ann"]) {
    const login = { name, password: `${name}'s` };
    const { token } = await callUnary(node.client, Auth.method.authenticate, login);
    tokens.set(name, token);
  }
});

afterAll(() => node[Symbol.asyncDispose]());

/** Calls a method as `user`. Returns the error message or cancel reason, or "" on success. */
function errorOf(
  { client }: ServedNode,
  method: DescMethod,
  request: object,
  user: string,
): Promise<string> {
  const settings = callOptionsFor(user);
  if (method.methodKind === "unary") {
    return callUnary(client, method as never, request as never, settings).then(
      () => "",
      ({ details }: ServiceError) => details,
    );
  }
  const call =
    method.methodKind === "server_streaming"
      ? callServerStream(client, method as never, request as never, settings)
      : callBidiStream(client, method as never, settings);
  return new Promise((resolve) => {
    call.on("data", (response: { readonly cancelReason?: string }) => {
      resolve(messageOfCancelReason(response.cancelReason));
      call.cancel();
    });
    call.on("error", ({ details }: ServiceError) => resolve(details));
    if (method.methodKind === "bidi_streaming")
      (call as ReturnType<typeof callBidiStream>).write(request as never);
  });
}

interface Condition {
  readonly alarms?: readonly AlarmType[];
  readonly host?: Partial<ServerHost>;
  readonly limits?: Partial<KvLimits>;
}

/** The conditions under which a node rejects some requests for another reason than permissions. */
const CONDITIONS: Readonly<Record<string, Condition>> = {
  "a healthy node": {},
  ...Object.fromEntries(ALARM_TYPES.map((type) => [`the ${type} alarm`, { alarms: [type] }])),
  "all alarms": { alarms: ALARM_TYPES },
  "a full disk": { host: { diskFull: () => true } },
  "an exceeded quota": { limits: { quotaBytes: 1 } },
};

/** Serves a copy of the store of `node`, so the same tokens are valid. */
async function serveCopy({ alarms = [], host, limits }: Condition): Promise<ServedNode> {
  const copy = await serveScriptedNode(1, host, {}, { ...DEFAULT_LIMITS, ...limits });
  const restoring = copy.machine.restore();
  for (const chunk of node.machine.snapshot()) restoring.write(chunk);
  restoring.end();
  for (const type of alarms) {
    const command = encodeCommand({ kind: "alarm", action: "activate", type, memberId: 1n });
    copy.applyNext(copy.machine.withPrincipal("cluster", command));
  }
  return copy;
}

test.each(Object.entries(CONDITIONS))(
  "with %s, every method rejects callers that lack its required permission",
  async (_, condition) => {
    await using copy = await serveCopy(condition);
    const denied = "etcdserver: permission denied";
    const noUser = "etcdserver: user name is empty";
    const methods = [...copy.services.descriptors, RenewalService, TokenService].flatMap(
      ({ methods }) => methods,
    );
    expect(methods.length).toBeGreaterThan(40);
    for (const method of methods) {
      const name = `${method.parent.name}.${method.name}`;
      const request = FORBIDDEN[name] ?? {};
      const requirement = authRequirementOf(method)(create(method.input, request as never));
      // A method that checks key permissions needs an entry in `FORBIDDEN`, or the test would prove
      // nothing about it.
      if (requirement === "per-key") expect(Object.keys(FORBIDDEN)).toContain(name);
      const asAnonymous = await errorOf(copy, method, request, "");
      const asForger = await errorOf(copy, method, request, "forger");
      const asAnn = await errorOf(copy, method, request, "ann");
      expect({ name, requirement, asAnonymous, asForger, asAnn }).toEqual({
        name,
        requirement,
        asAnonymous: requirement === "none" ? asAnonymous : noUser,
        asForger: requirement === "none" ? asForger : "etcdserver: invalid auth token",
        asAnn: requirement === "per-key" || requirement === "root" ? denied : asAnn,
      });
      if (requirement === "user") expect([denied, noUser]).not.toContain(asAnn);
    }
    for (const request of [
      { compare: [{ key: secret }] },
      {
        success: [
          { request: { case: "requestRange", value: { key: secret, serializable: true } } },
        ],
      },
    ])
      expect(await errorOf(copy, KV.method.txn, request, "ann")).toBe(denied);
    const localRead = { key: secret, serializable: true };
    expect(await errorOf(copy, KV.method.range, localRead, "ann")).toBe(denied);
    for (const action of [Action.ACTIVATE, Action.DEACTIVATE]) {
      for (const alarm of ALARM_TYPES.keys()) {
        const request = { action, alarm: alarm + 1, memberID: 1n };
        expect(await errorOf(copy, Maintenance.method.alarm, request, "ann")).toBe(denied);
      }
    }
    expect(copy.machine.stats().revision).toBe(node.machine.stats().revision);
    expect(await errorOf(copy, Watch.method.watch, FORBIDDEN["Watch.Watch"]!, "root")).toBe("");
  },
);

test("a write that would exceed the quota raises the alarm only if its caller has permission", async () => {
  await using copy = await serveCopy({ limits: { quotaBytes: 1 } });
  const raised: boolean[] = [];
  for (const user of ["", "forger", "ann", "root"]) {
    await errorOf(copy, KV.method.put, { key: secret }, user);
    raised.push(copy.machine.alarms().has("no-space"));
  }
  expect(raised).toEqual([false, false, false, true]);
});

test.each(ALARM_TYPES)(
  "the %s alarm rejects the writes of callers who have permission",
  async (type) => {
    await using copy = await serveCopy({ alarms: [type] });
    const key = bytesOf("a");
    const { message } = type === "corrupt" ? ERRORS.corrupt : ERRORS.noSpace;
    const ID = 8n;
    copy.machine.leases().grant(ID, 100);
    const writes: [DescMethod, object][] = [
      [KV.method.put, { key }],
      [KV.method.txn, { success: [{ request: { case: "requestPut", value: { key } } }] }],
      [Lease.method.leaseGrant, { TTL: 100n }],
      [Lock.method.lock, { name: key, lease: ID }],
      [Election.method.campaign, { name: key, lease: ID }],
    ];
    for (const user of ["ann", "root"]) {
      for (const [method, request] of writes)
        expect(await errorOf(copy, method, request, user), method.name).toBe(message);
    }
  },
);

test("a follower forwards the caller's identity, even if the token header is sent twice", async () => {
  await using follower = await serveScriptedNode(2);
  const restoring = follower.machine.restore();
  for (const chunk of node.machine.snapshot()) restoring.write(chunk);
  restoring.end();
  follower.leaderId = 1;
  follower.addresses[1] = node.address;
  const settings = callOptionsFor("ann");
  // Python's etcd3 client sends the header twice.
  settings.metadata.add(TOKEN_HEADER, tokens.get("ann")!);
  const put = (key: string) =>
    callUnary(follower.client, KV.method.put, { key: bytesOf(key) }, settings);
  expect(await put("a")).toMatchObject({ header: { memberId: 2n } });
  await expect(put("secret")).rejects.toMatchObject({ details: "etcdserver: permission denied" });
});

test("a login at a node that can only verify tokens returns the signing error", async () => {
  const sign = (): never => {
    throw failed(Status.FAILED_PRECONDITION, "only checks tokens");
  };
  await using checking = await serveScriptedNode(2, { jwt: { sign, read: () => null } });
  const restoring = checking.machine.restore();
  for (const chunk of node.machine.snapshot()) restoring.write(chunk);
  restoring.end();
  const login = { name: "ann", password: "ann's" };
  const response = callUnary(checking.client, Auth.method.authenticate, login);
  await expect(response).rejects.toMatchObject({ details: "only checks tokens" });
});

test("logins of a user whose hash has invalid scrypt parameters always fail", async () => {
  const name = "eve";
  const hashedPassword = "$scrypt$N=3,r=8,p=1$c2FsdA$a2V5";
  const { method } = Auth;
  await callUnary(node.client, method.userAdd, { name, hashedPassword }, callOptionsFor("root"));
  for (let count = 0; count <= 100; count += 1) {
    const response = callUnary(node.client, method.authenticate, { name, password: "eve's" });
    await expect(response).rejects.toMatchObject({
      details: expect.stringContaining("invalid user"),
    });
  }
});

test("a follower forwards only the hash of a password", async () => {
  const forwarded: Uint8Array[] = [];
  await using follower = await serveScriptedNode(2, {
    sendToPeer(_target, { message }, onResponse) {
      forwarded.push(message);
      onResponse({ id: 1, code: 0, details: "", message: new Uint8Array(0), headers: [] });
      return true;
    },
  });
  follower.leaderId = 1;
  follower.addresses[1] = node.address;
  await callUnary(follower.client, Auth.method.userAdd, { name: "bob", password: "bob's" });
  const { password, hashedPassword } = fromBinary(Auth.method.userAdd.input, forwarded[0]!);
  expect([password, hashedPassword]).toEqual(["", expect.stringContaining("scrypt")]);
});

test("a user cannot use or close another user's session, and observations contain no password", async () => {
  const { client } = node;
  const { session: id } = await callUnary(
    client,
    SessionService.method.openSession,
    {},
    callOptionsFor("root"),
  );
  const put = (user: string, key: string) => {
    const settings = callOptionsFor(user);
    settings.metadata.set(SESSION_HEADER, String(id));
    settings.metadata.set(SEQUENCE_HEADER, "1");
    return callUnary(client, KV.method.put, { key: bytesOf(key), prevKv: true }, settings);
  };
  const { prevKv } = await put("root", "secret");
  expect(prevKv).toBeDefined();
  expect(await put("root", "secret")).toMatchObject({ prevKv });
  // To other users, the session appears not to exist.
  await callUnary(
    client,
    SessionService.method.closeSession,
    { session: id },
    callOptionsFor("ann"),
  );
  await expect(put("ann", "a")).rejects.toMatchObject({ code: Status.FAILED_PRECONDITION });
  expect(await put("root", "secret")).toMatchObject({ prevKv });
  expect(node.observed.length).toBeGreaterThan(10);
  // Observations must contain no password or hash. All passwords that `beforeAll` sets end in "'s".
  expect(JSON.stringify(node.observed)).not.toMatch(/'s|scrypt/);
});

test("a session without an owner does not reveal a user's cached result to an anonymous client", async () => {
  node.applyNext(encodeOpenSession());
  const session = node.api.basicStatus().appliedIndex;
  const { machine, client } = node;
  const command = machine.withPrincipal(
    machine.users().get("root")!,
    encodePut(secret, secret, true),
  );
  node.applyNext(loggedCommand(command, { session, sequence: 1, answeredThrough: 0 }));
  // While auth is enabled, an anonymous request is rejected before it reaches the session.
  const users = machine.users() as { isEnabled: boolean };
  users.isEnabled = false;
  onTestFinished(() => void (users.isEnabled = true));
  const metadata = new Metadata();
  metadata.set(SESSION_HEADER, String(session));
  metadata.set(SEQUENCE_HEADER, "1");
  await expect(
    callUnary(client, KV.method.put, { key: secret }, { metadata }),
  ).rejects.toMatchObject({ code: Status.PERMISSION_DENIED });
});

test("revoking a role cancels the user's watch before later writes are delivered", async () => {
  const call = callBidiStream(node.client, Watch.method.watch, callOptionsFor("ann"));
  const received: object[] = [];
  call.on("data", ({ created, cancelReason, events }: WatchResponse) => {
    received.push({ created, cancelReason, events: events.length });
  });
  call.on("error", () => undefined);
  call.write({ requestUnion: { case: "createRequest", value: { key: bytesOf("a") } } });
  const put = () =>
    callUnary(node.client, KV.method.put, { key: bytesOf("a") }, callOptionsFor("root"));
  await expect.poll(() => received.length).toBe(1);
  await put();
  await change("UserRevokeRole", { name: "ann", role: "some" });
  await put();
  await expect.poll(() => received.length).toBe(3);
  call.cancel();
  expect(received).toEqual([
    { created: true, cancelReason: "", events: 0 },
    { created: false, cancelReason: "", events: 1 },
    { created: false, cancelReason: "etcdserver: permission denied", events: 0 },
  ]);
});
