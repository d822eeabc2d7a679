/** Tests what happens to open watches when auth is enabled or a user changes. */
import { status as Status, type Metadata, type ServiceError } from "@grpc/grpc-js";
import { bytesOf, encodeCommand, textOf, type AuthRequest } from "@raftarium/kv";
import { Auth, KV, Watch, type WatchResponse } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { callBidiStream } from "@raftarium/grpc/testing/streams";
import { TOKEN_HEADER } from "@raftarium/protocol/headers";
import { NODE_LOOP } from "@raftarium/system/event-loop";
import { expect, onTestFinished, test, vi } from "vitest";
import { ROOT_LOGIN, addRoot, serveWithAuth, withToken } from "../testing/auth.ts";
import { serveScriptedNode, type ServedNode } from "../testing/scripted-node.ts";

const { method } = Auth;
const key = bytesOf("k");
const ANN = { name: "ann", password: "ann's" };

/** Opens a watch of `key`. `next` returns the next value, cancel reason or status code. */
async function openWatch(node: ServedNode, options?: { metadata: Metadata }, startRevision = 0n) {
  const call = callBidiStream(node.client, Watch.method.watch, options);
  const responses = (call as AsyncIterable<WatchResponse, never>)[Symbol.asyncIterator]();
  const next = (): Promise<string> =>
    responses.next().then(
      ({ value: { cancelReason, events } }) =>
        cancelReason || events.map(({ kv }) => textOf(kv!.value)).join() || "created",
      ({ code }: ServiceError) => Status[code],
    );
  const create = (): Promise<string> => {
    call.write({ requestUnion: { case: "createRequest", value: { key, startRevision } } });
    return next();
  };
  return { first: await create(), next, create };
}

function put(node: ServedNode, value: string, options?: { metadata: Metadata }): Promise<unknown> {
  return callUnary(node.client, KV.method.put, { key, value: bytesOf(value) }, options);
}

async function annWatches(node: ServedNode) {
  const asRoot = await withToken(node, ROOT_LOGIN);
  await callUnary(node.client, method.userAdd, ANN, asRoot);
  await callUnary(node.client, method.userGrantRole, { user: "ann", role: "root" }, asRoot);
  const watch = await openWatch(node, await withToken(node, ANN));
  expect(watch.first).toBe("created");
  return { asRoot, watch };
}

test("enabling auth makes an anonymous watcher reconnect, and the watch resumes only after a login", async () => {
  await using node = await serveScriptedNode(1);
  await addRoot(node);
  const watch = await openWatch(node);
  await callUnary(node.client, method.authEnable, {});
  const asRoot = await withToken(node, ROOT_LOGIN);
  await put(node, "after", asRoot);
  expect(await watch.next()).toBe("UNAVAILABLE");
  expect((await openWatch(node, undefined, 2n)).first).toBe(
    "rpc error: code = InvalidArgument desc = etcdserver: user name is empty",
  );
  expect(await (await openWatch(node, asRoot, 2n)).next()).toBe("after");
});

test("a password change ends the open watches of that user only", async () => {
  await using node = await serveWithAuth();
  const { asRoot, watch } = await annWatches(node);
  const other = await openWatch(node, asRoot);
  await callUnary(node.client, method.userChangePassword, { name: "ann", password: "new" }, asRoot);
  await put(node, "secret", asRoot);
  expect(await watch.next()).toBe("UNAVAILABLE");
  expect(await other.next()).toBe("secret");
});

/** Replaces the token signing key, and then writes the value "later". */
async function replaceKeyAndPut(node: ServedNode): Promise<void> {
  await callUnary(node.client, method.authDisable, {}, await withToken(node, ROOT_LOGIN));
  await callUnary(node.client, method.authEnable, {});
  await put(node, "later", await withToken(node, ROOT_LOGIN));
}

test("a new signing key ends an open watch, which resumes after a login", async () => {
  await using node = await serveWithAuth();
  const { watch } = await annWatches(node);
  await replaceKeyAndPut(node);
  expect(await watch.next()).toBe("UNAVAILABLE");
  expect(await (await openWatch(node, await withToken(node, ANN), 2n)).next()).toBe("later");
});

test("the watch of an expired token survives an unrelated auth change", async () => {
  await using node = await serveWithAuth();
  const { asRoot: expired, watch } = await annWatches(node);
  const clock = vi.spyOn(NODE_LOOP, "wallMs").mockReturnValue(Date.now() + 600_000);
  onTestFinished(() => clock.mockRestore());
  await expect(put(node, "refused", expired)).rejects.toThrow("invalid auth token");
  const asRoot = await withToken(node, ROOT_LOGIN);
  await callUnary(node.client, method.roleAdd, { name: "other" }, asRoot);
  await put(node, "later", asRoot);
  expect(await watch.next()).toBe("later");
});

test("a watch survives the early expiry of its token, which then serves no request", async () => {
  await using node = await serveWithAuth();
  const { asRoot: expired, watch } = await annWatches(node);
  const expiryMs = Date.now() + 1;
  const clock = vi.spyOn(NODE_LOOP, "wallMs").mockReturnValue(expiryMs);
  onTestFinished(() => clock.mockRestore());
  node.services.expireTokens(expiryMs);
  await expect(put(node, "refused", expired)).rejects.toThrow("invalid auth token");
  const asRoot = await withToken(node, ROOT_LOGIN);
  await callUnary(node.client, method.roleAdd, { name: "other" }, asRoot);
  await put(node, "later", asRoot);
  expect(await watch.next()).toBe("later");
  expect(await watch.create()).toBe(
    "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token",
  );
});

test("a refused watch has the text of etcd's gRPC error as its cancel reason", async () => {
  await using node = await serveWithAuth();
  await callUnary(node.client, method.userAdd, ANN, await withToken(node, ROOT_LOGIN));
  const options = await withToken(node, ANN);
  expect((await openWatch(node, options)).first).toBe(
    "rpc error: code = PermissionDenied desc = etcdserver: permission denied",
  );
  options.metadata.set(TOKEN_HEADER, "nonsense");
  expect((await openWatch(node, options)).first).toBe(
    "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token",
  );
});

test("a new user does not inherit the watches of a deleted user with the same name", async () => {
  await using node = await serveWithAuth();
  const { asRoot, watch } = await annWatches(node);
  const changes: Omit<AuthRequest, "kind">[] = [
    { action: "set-password", user: "ann", secret: "second" },
    { action: "delete-user", user: "ann" },
    { action: "add-user", user: "ann", secret: "third" },
    { action: "grant-role", user: "ann", role: "root" },
  ];
  // The changes are applied in one batch, so the watch service sees only the result.
  for (const change of changes) {
    const command = encodeCommand({ kind: "users", ...change });
    node.machine.apply(node.machine.withPrincipal("cluster", command), 1);
  }
  await put(node, "secret", asRoot);
  expect(await watch.next()).toBe("UNAVAILABLE");
});
