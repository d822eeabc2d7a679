/**
 * Tests RBAC by calling every method anonymously and as a user with permissions for other keys. New
 * methods are covered automatically; one that checks key permissions needs an entry in `FORBIDDEN`.
 */
import { create, fromBinary, type DescMethod } from "@bufbuild/protobuf";
import { Metadata, status as Status, type ServiceError } from "@grpc/grpc-js";
import { bytesOf, encodePut } from "@raftarium/kv";
import { encodeOpenSession, loggedCommand } from "@raftarium/node";
import { Permission_Type } from "@raftarium/protocol/auth";
import { Auth, KV, Lease, Watch, type WatchResponse } from "@raftarium/protocol/etcd";
import { callBidiStream, callServerStream, callUnary } from "@raftarium/grpc";
import { SEQUENCE_HEADER, SESSION_HEADER, TOKEN_HEADER } from "@raftarium/protocol/headers";
import { RenewalService, SessionService, TokenService } from "@raftarium/protocol/machine";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { failed, authRequirementOf } from "@raftarium/services";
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
  "KV.Txn": { compare: [{ key: secret }] },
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
const tokens = new Map<string, string>();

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
function errorOf(method: DescMethod, request: object, user: string): Promise<string> {
  const { client } = node;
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

test("every method rejects callers that lack its required permission", async () => {
  const denied = "etcdserver: permission denied";
  const noUser = "etcdserver: user name is empty";
  const methods = [...node.services.descriptors, RenewalService, TokenService].flatMap(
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
    const asAnonymous = await errorOf(method, request, "");
    const asAnn = await errorOf(method, request, "ann");
    expect({ name, requirement, asAnonymous, asAnn }).toEqual({
      name,
      requirement,
      asAnonymous: requirement === "none" ? asAnonymous : noUser,
      asAnn: requirement === "per-key" || requirement === "root" ? denied : asAnn,
    });
    if (requirement === "user") expect([denied, noUser]).not.toContain(asAnn);
  }
  expect(await errorOf(Watch.method.watch, FORBIDDEN["Watch.Watch"]!, "root")).toBe("");
});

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
