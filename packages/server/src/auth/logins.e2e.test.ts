/** Tests password changes, and logins under load or without a leader. */
import { Metadata, status as Status } from "@grpc/grpc-js";
import { Auth } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { expect, onTestFinished, test, vi } from "vitest";
import { rejectionOf, serveScriptedNode } from "../testing/scripted-node.ts";
import { ROOT_LOGIN, serveWithAuth, withToken } from "../testing/auth.ts";
import { PasswordHasher } from "./passwords.ts";

const { authenticate, authStatus, userAdd, userChangePassword } = Auth.method;
const BCRYPT_HASH = btoa("$2b$04$abcdefghijklmnopqrstuusf96eeUQLgQWR72RBesvIE8CjOJNM9O");
const never = (): boolean => false;

test("a password change without a password disables logins until the next change", async () => {
  await using node = await serveWithAuth();
  const asRoot = await withToken(node, ROOT_LOGIN);
  const logIn = (password: string) =>
    callUnary(node.client, authenticate, { name: "ann", password });
  await callUnary(node.client, userAdd, { name: "ann", password: "old" }, asRoot);
  await logIn("old");
  await callUnary(node.client, userChangePassword, { name: "ann" }, asRoot);
  for (const password of ["", "old"]) {
    expect(await rejectionOf(logIn(password))).toContain("authentication failed");
  }
  await callUnary(node.client, userChangePassword, { name: "ann", password: "new" }, asRoot);
  expect((await logIn("new")).token).not.toBe("");
});

test("an empty password is neither stored nor accepted", async () => {
  await using node = await serveWithAuth();
  const asRoot = await withToken(node, ROOT_LOGIN);
  const added = callUnary(node.client, userAdd, { name: "ann" }, asRoot);
  expect(await rejectionOf(added)).toMatch(/^INVALID_ARGUMENT, failed: .*--no-password/);
  // An earlier release has stored such a hash.
  const hashedPassword = await new PasswordHasher().hash("", never);
  await callUnary(node.client, userAdd, { name: "ann", hashedPassword }, asRoot);
  const login = callUnary(node.client, authenticate, { name: "ann" });
  expect(await rejectionOf(login)).toContain("authentication failed");
});

test("a login fails if the password changes while it is being verified", async () => {
  await using node = await serveWithAuth();
  const asRoot = await withToken(node, ROOT_LOGIN);
  const verify = vi.spyOn(PasswordHasher.prototype, "verify").mockImplementationOnce(async () => {
    await callUnary(node.client, userChangePassword, { name: "root", password: "new" }, asRoot);
    return true;
  });
  onTestFinished(() => verify.mockRestore());
  const login = callUnary(node.client, authenticate, ROOT_LOGIN);
  expect(await rejectionOf(login)).toContain("authentication failed");
});

test("a hash in an unsupported format is rejected and changes nothing", async () => {
  await using node = await serveWithAuth();
  const asRoot = await withToken(node, ROOT_LOGIN);
  for (const [method, name] of [
    [userChangePassword, "root"],
    [userAdd, "ann"],
  ] as const) {
    const request = { name, hashedPassword: BCRYPT_HASH };
    const rejection = await rejectionOf(callUnary(node.client, method as never, request, asRoot));
    expect(rejection).toMatch(/^INVALID_ARGUMENT, failed: .*hashedPassword/);
    const login = callUnary(node.client, authenticate, { name, password: "" });
    expect(await rejectionOf(login)).toContain("authentication failed");
  }
  expect((await callUnary(node.client, authenticate, ROOT_LOGIN)).token).not.toBe("");
});

test("hundreds of concurrent logins all succeed", async () => {
  await using node = await serveWithAuth();
  const logins = Array.from({ length: 300 }, () =>
    callUnary(node.client, authenticate, ROOT_LOGIN),
  );
  expect((await Promise.all(logins)).filter(({ token }) => token !== "")).toHaveLength(300);
});

test("time in the password queue does not count against the request timeout", async () => {
  let requestTimeoutMs = 60_000;
  await using node = await serveWithAuth({ requestTimeoutMs: () => requestTimeoutMs });
  node.api.read = (done) => done({ kind: "ready", index: 0 });
  requestTimeoutMs = 1;
  // Each wrong password takes a full hash computation, so the last login is queued for far longer
  // than the request timeout.
  const logins = [...Array.from("abcdefghij"), ROOT_LOGIN.password].map((password) =>
    callUnary(node.client, authenticate, { name: "root", password }),
  );
  const results = await Promise.allSettled(logins);
  expect(results.at(-1)).toMatchObject({ status: "fulfilled" });
  expect(results.at(-2)).toMatchObject({ reason: { code: Status.INVALID_ARGUMENT } });
});

test("a login with the hasleader header waits for an election", async () => {
  await using node = await serveWithAuth();
  node.leaderId = null;
  node.onRead = (done) => {
    done({ kind: "refused", reason: "no-leader", leaderId: null });
    node.onRead = null;
    node.leaderId = 1;
  };
  const metadata = new Metadata();
  metadata.set("hasleader", "true");
  expect((await callUnary(node.client, authenticate, ROOT_LOGIN, { metadata })).token).not.toBe("");
});

test("a login keeps waiting beyond the request timeout while there is no leader", async () => {
  let requestTimeoutMs = 60_000;
  await using node = await serveWithAuth({ requestTimeoutMs: () => requestTimeoutMs });
  const asRoot = await withToken(node, ROOT_LOGIN);
  requestTimeoutMs = 1;
  node.leaderId = null;
  let attempts = 0;
  node.onRead = (done) => {
    attempts += 1;
    done({ kind: "refused", reason: "no-leader", leaderId: null });
  };
  const login = callUnary(node.client, authenticate, ROOT_LOGIN);
  await expect.poll(() => attempts).toBeGreaterThan(0);
  // An ordinary request that starts after the login times out, while the login keeps waiting for a
  // leader.
  expect(await rejectionOf(callUnary(node.client, authStatus, {}, asRoot))).toContain("no leader");
  node.onRead = null;
  node.leaderId = 1;
  expect((await login).token).not.toBe("");
});

test("a cached password is valid only for its own account, and a wrong password is still rejected", async () => {
  const passwords = new PasswordHasher();
  const ann = { password: await passwords.hash("ann's", never) };
  const bob = { password: await passwords.hash("bob's", never) };
  expect(await passwords.verify("ann's", ann, never)).toBe(true);
  expect(await passwords.verify("ann's", ann, never)).toBe(true);
  expect(await passwords.verify("bob's", ann, never)).toBe(false);
  expect(await passwords.verify("ann's", bob, never)).toBe(false);
  expect(await passwords.verify("", { password: "" }, never)).toBe(false);
});

test("the password queue skips abandoned requests, and a full queue asks for a retry", async () => {
  const passwords = new PasswordHasher(10_000);
  const queued = [() => true, never, never].map((isAbandoned) => passwords.hash("a", isAbandoned));
  expect(await Promise.allSettled(queued)).toMatchObject([
    { reason: { code: Status.CANCELLED } },
    { status: "fulfilled" },
    { reason: { code: Status.UNAVAILABLE } },
  ]);
  expect(await passwords.hash("a", never)).toContain("$scrypt$");
});

test("a user without a password can be added with a hash of any format", async () => {
  await using node = await serveScriptedNode(1);
  const user = { name: "ann", hashedPassword: BCRYPT_HASH, options: { noPassword: true } };
  await callUnary(node.client, userAdd, user);
  expect(node.machine.users().get("ann")).toMatchObject({ password: "" });
});
