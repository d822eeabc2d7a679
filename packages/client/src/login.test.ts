/** Tests how the client logs in and refreshes its auth token. */
import { Code, ConnectError, createRouterTransport, type Transport } from "@connectrpc/connect";
import { Auth, Cluster, KV, Lease, Maintenance } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { OUTDATED_TOKEN_ERROR } from "@raftarium/client-core";
import { expect, onTestFinished, test, vi } from "vitest";
import { createClient, createRaftClient } from "./client.ts";
import { lock } from "./lease.ts";
import { AUTH_FAILED_ERROR } from "./login.ts";

const key = Uint8Array.of(1);

/**
 * Creates a fake node that accepts only the newest token. `logins` records the password of each
 * login.
 */
function nodeWithAuth() {
  const state = {
    isEnabled: true,
    newest: 0,
    logins: [] as string[],
    puts: [] as (string | null)[],
  };
  const transport = createRouterTransport(({ service }) => {
    service(Auth, {
      authenticate({ password }) {
        state.logins.push(password);
        if (!state.isEnabled) {
          const text = "etcdserver: authentication is not enabled";
          throw new ConnectError(text, Code.FailedPrecondition);
        }
        if (password !== "secret") throw new ConnectError("wrong password", Code.InvalidArgument);
        state.newest += 1;
        return { token: `token ${state.newest}` };
      },
    });
    service(KV, {
      put(_request, { requestHeader }) {
        const token = requestHeader.get("token");
        if (state.isEnabled && token === null) {
          throw new ConnectError("etcdserver: user name is empty", Code.InvalidArgument);
        }
        if (state.isEnabled && token !== `token ${state.newest}`) {
          throw new ConnectError("etcdserver: invalid auth token", Code.Unauthenticated);
        }
        state.puts.push(token);
        return {};
      },
    });
  });
  const clientOf = (password: string | (() => Promise<string>)) =>
    createRaftClient({ endpoints: [{ name: "a", transport }], user: { name: "ann", password } });
  return { state, transport, clientOf };
}

test("a client logs in once, and again when its token is rejected", async () => {
  const { state, clientOf } = nodeWithAuth();
  const client = clientOf("secret");
  await Promise.all([client.put({ key }), client.put({ key })]);
  expect(state).toMatchObject({ logins: ["secret"], puts: ["token 1", "token 1"] });
  state.newest = 7;
  expect(await client.put({ key })).toMatchObject({ outcome: "ok" });
  expect(state).toMatchObject({
    logins: ["secret", "secret"],
    puts: ["token 1", "token 1", "token 8"],
  });
});

test("a client sends no token while auth is disabled, and logs in once it is enabled", async () => {
  const { state, clientOf } = nodeWithAuth();
  state.isEnabled = false;
  const client = clientOf("secret");
  await client.put({ key });
  await client.put({ key });
  state.isEnabled = true;
  expect(await client.put({ key })).toMatchObject({ outcome: "ok" });
  expect(state).toMatchObject({ logins: ["secret", "secret"], puts: [null, null, "token 1"] });
});

test("a write fails definitely if the password function throws, and the next call invokes the function again", async () => {
  const { state, clientOf } = nodeWithAuth();
  const password = vi
    .fn<() => Promise<string>>()
    .mockRejectedValueOnce(new Error("vault is sealed"));
  const client = clientOf(password.mockResolvedValue("secret"));
  expect(await client.put({ key })).toMatchObject({
    outcome: "failed",
    message: "vault is sealed",
  });
  expect(await client.put({ key })).toMatchObject({ outcome: "ok" });
  expect(state.puts).toEqual(["token 1"]);
});

test.for<[string, unknown]>([
  ["undefined", undefined],
  ["a function that returns undefined", async () => undefined],
  ["a function that returns null", async () => null],
])("a password that is %s counts as empty", async ([, password]) => {
  const { state, clientOf } = nodeWithAuth();
  state.isEnabled = false;
  expect(await clientOf(password as never).put({ key })).toMatchObject({ outcome: "ok" });
  expect(state.logins).toEqual([""]);
});

test("a write fails without being sent if the password is wrong", async () => {
  const { state, clientOf } = nodeWithAuth();
  const failure = { outcome: "failed", message: "wrong password", attempts: 1 };
  expect(await clientOf("guess").put({ key })).toMatchObject(failure);
  expect(state.puts).toEqual([]);
});

test("a write is unknown if its connection fails with the same error as a login", async () => {
  const lost = new ConnectError("PING timed out", Code.Unavailable);
  const unary = vi
    .fn<() => Promise<never>>()
    .mockRejectedValueOnce(lost)
    .mockResolvedValueOnce({ message: { token: "token" } } as never)
    .mockRejectedValue(lost);
  const client = createRaftClient({
    endpoints: [{ name: "a", transport: { unary, stream: unary } }],
    user: { name: "ann", password: "secret" },
  });
  // The first attempt ends at the login, and the second one sends the put.
  const put = await client.put({ key }, { attemptsMax: 3 });
  expect(put).toMatchObject({ outcome: "unknown", attempts: 2 });
});

const delay = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Creates a client of a fake node whose steps take fake time. */
function createTimedClient(password: string | (() => Promise<string>) = "secret") {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const node = { loginMs: 0, callMs: 0, rejection: "", logins: [] as AbortSignal[] };
  const respond =
    <Response>(response: Response) =>
    async (): Promise<Response> => {
      await delay(node.callMs);
      if (node.rejection !== "") throw new ConnectError(node.rejection, Code.InvalidArgument);
      return response;
    };
  const transport = createRouterTransport(({ rpc }) => {
    rpc(Auth.method.authenticate, async (_request, { signal }) => {
      node.logins.push(signal);
      await delay(node.loginMs);
      return { token: "token" };
    });
    rpc(KV.method.put, respond({}));
    rpc(KV.method.range, respond({ kvs: [{}] }));
    rpc(Lease.method.leaseGrant, respond({ ID: 1n, TTL: 10n }));
    rpc(Lock.method.lock, respond({}));
  });
  const user = { name: "ann", password };
  return { node, client: createRaftClient({ endpoints: [{ name: "a", transport }], user }) };
}

test("a write and its login share one deadline", async () => {
  const { node, client } = createTimedClient();
  [node.loginMs, node.callMs] = [600, 600];
  const put = client.put({ key }, { timeoutMs: 1000 });
  await vi.advanceTimersByTimeAsync(2000);
  expect(await put).toMatchObject({ outcome: "unknown", code: "deadline exceeded" });
});

test("the wait for a password counts against neither a lock's deadline nor its lease", async () => {
  const { node, client } = createTimedClient(() => delay(60_000).then(() => "secret"));
  node.callMs = 100;
  const locked = lock(client, key, { timeoutMs: 1000 });
  await vi.advanceTimersByTimeAsync(61_000);
  expect(await locked).toMatchObject({ outcome: "ok", value: { lost: { aborted: false } } });
});

test("an outdated token is replaced with a backoff until the deadline", async () => {
  const { node, client } = createTimedClient();
  node.rejection = OUTDATED_TOKEN_ERROR;
  const short = client.put({ key }, { timeoutMs: 3000 });
  await vi.advanceTimersByTimeAsync(3000);
  expect(await short).toMatchObject({ outcome: "failed", code: "deadline exceeded" });
  expect(node.logins).toHaveLength(9);
  const long = client.put({ key });
  await vi.advanceTimersByTimeAsync(5000);
  node.rejection = "";
  await vi.advanceTimersByTimeAsync(2000);
  expect(await long).toMatchObject({ outcome: "ok" });
});

test("a call gives up if a node rejects the replacement that it has just issued", async () => {
  const { node, client } = createTimedClient();
  node.rejection = "etcdserver: invalid auth token";
  const put = client.put({ key });
  await vi.advanceTimersByTimeAsync(10_000);
  expect(await put).toMatchObject({ outcome: "failed", message: node.rejection });
  expect(node.logins).toHaveLength(2);
});

test("a token that may have expired during a slow login is replaced again", async () => {
  const { node, client } = createTimedClient();
  [node.loginMs, node.rejection] = [2000, "etcdserver: invalid auth token"];
  const put = client.put({ key });
  await vi.advanceTimersByTimeAsync(5000);
  node.rejection = "";
  await vi.advanceTimersByTimeAsync(2000);
  expect(await put).toMatchObject({ outcome: "ok" });
  expect(node.logins).toHaveLength(3);
});

test("a call does not give up on a token that another node issued during its login", async () => {
  const [a, b] = [nodeWithAuth(), nodeWithAuth()];
  b.state.newest = 10;
  const loginAtB = Promise.withResolvers<void>();
  let isLoggingInAtB = false;
  const unary: Transport["unary"] = async (method, ...rest) => {
    if (method.name === "Authenticate" && !isLoggingInAtB) {
      isLoggingInAtB = true;
      loginAtB.resolve();
      await new Promise(() => {});
    }
    return b.transport.unary(method, ...rest);
  };
  const endpoints = [
    { name: "a", transport: a.transport },
    { name: "b", transport: { ...b.transport, unary } },
  ];
  const client = createRaftClient({ endpoints, user: { name: "ann", password: "secret" } });
  await client.put({ key }, { endpoint: "a" });
  const put = client.put({ key }, { endpoint: "b" });
  await loginAtB.promise;
  await client.put({ key }, { endpoint: "a" });
  expect(await put).toMatchObject({ outcome: "ok" });
});

test("a login ends with the last call that waits for it, and takes no call after its first has left", async () => {
  const { node, client } = createTimedClient();
  node.loginMs = 60_000;
  const controllers = [new AbortController(), new AbortController()];
  const puts = controllers.map(({ signal }) => client.put({ key }, { signal }));
  await vi.advanceTimersByTimeAsync(1);
  controllers[0]!.abort();
  await puts[0];
  void client.put({ key });
  await vi.advanceTimersByTimeAsync(1);
  expect(node.logins).toMatchObject([{ aborted: false }, { aborted: false }]);
  controllers[1]!.abort();
  await puts[1];
  expect(node.logins).toMatchObject([{ aborted: true }, { aborted: false }]);
});

test("calls that time out one after another at a slow node do not each start a login", async () => {
  const { node, client } = createTimedClient();
  node.loginMs = 60_000;
  for (let elapsedMs = 0; elapsedMs < 1900; elapsedMs += 70) {
    void client.put({ key }, { timeoutMs: 2000 });
    await vi.advanceTimersByTimeAsync(70);
  }
  await vi.advanceTimersByTimeAsync(3000);
  expect(node.logins).toHaveLength(2);
});

test("a call leaves a stuck login once another login has succeeded", async () => {
  const { node, client } = createTimedClient();
  node.loginMs = 60_000;
  const controller = new AbortController();
  const starter = client.put({ key }, { signal: controller.signal });
  const joiner = client.put({ key });
  await vi.advanceTimersByTimeAsync(1);
  controller.abort();
  await starter;
  node.loginMs = 1;
  void client.put({ key });
  await vi.advanceTimersByTimeAsync(10_000);
  expect(await joiner).toMatchObject({ outcome: "ok" });
});

test("a call after close() does not wait for the password that an earlier call asked for", async () => {
  const password = vi.fn(async () => "secret").mockReturnValueOnce(new Promise(() => {}));
  const endpoints = [{ name: "a", transport: nodeWithAuth().transport }];
  let lifetime = new AbortController();
  const client = createClient(
    { endpoints, user: { name: "ann", password } },
    () => lifetime.signal,
  );
  const first = client.put({ key });
  await expect.poll(() => password).toHaveBeenCalled();
  lifetime.abort();
  lifetime = new AbortController();
  expect(await client.put({ key }, { attemptsMax: 1 })).toMatchObject({ outcome: "ok" });
  expect(await first).toMatchObject({ outcome: "failed", code: "canceled" });
});

test("the end of a call does not abort the signal with which a custom endpoint connected", async () => {
  const ready = vi.fn(async (_timeoutMs: number, _signal?: AbortSignal) => {});
  const endpoints = [{ name: "a", transport: nodeWithAuth().transport, ready }];
  await createRaftClient({ endpoints, user: { name: "ann", password: "secret" } }).put({ key });
  expect(ready.mock.lastCall![1]).toMatchObject({ aborted: false });
});

/** Creates a client of two fake nodes, whose steps each take a round trip of 200 ms. */
function createDistantClient(hasLeader: (name: string) => boolean) {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const logins: AbortSignal[] = [];
  const endpoints = ["a", "b"].map((name) => {
    async function respond(): Promise<object> {
      await delay(200);
      if (!hasLeader(name)) throw new ConnectError("etcdserver: no leader", Code.Unavailable);
      return {};
    }
    const transport = createRouterTransport(({ rpc }) => {
      rpc(Maintenance.method.status, respond);
      rpc(Cluster.method.memberList, respond);
      rpc(KV.method.put, respond);
      rpc(Auth.method.authenticate, async (_request, { signal }) => {
        logins.push(signal);
        await delay(hasLeader(name) ? 200 : 60_000);
        return { token: "token" };
      });
    });
    return { name, transport };
  });
  const user = { name: "ann", password: "secret" };
  return { logins, client: createRaftClient({ endpoints, user }) };
}

test("a writer whose timeout fits only one round trip keeps the token of its first call", async () => {
  const { client, logins } = createDistantClient(() => true);
  for (const outcome of ["unknown", "ok"]) {
    const put = client.put({ key }, { timeoutMs: 300 });
    await vi.advanceTimersByTimeAsync(300);
    expect(await put).toMatchObject({ outcome });
  }
  expect(logins).toHaveLength(1);
});

test("a write cancels its login at a node without a leader, and logs in at another", async () => {
  const { client, logins } = createDistantClient((name) => name === "b");
  const put = client.put({ key });
  await vi.advanceTimersByTimeAsync(200);
  expect(logins[0]).toMatchObject({ aborted: true });
  await vi.advanceTimersByTimeAsync(1000);
  expect(await put).toMatchObject({ outcome: "ok", endpoint: "b" });
});

/**
 * Creates a client whose first call timed out after the node had rejected its primary password.
 * Each login takes 200 ms of fake time, and a call has time for only one by default.
 */
async function interruptFallbackLogin() {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const logins: string[] = [];
  const node = { password: "fallback", error: AUTH_FAILED_ERROR, logins, isBusy: false };
  const transport = createRouterTransport(({ rpc }) => {
    rpc(KV.method.put, () => ({}));
    rpc(Auth.method.authenticate, async ({ password }) => {
      node.logins.push(password);
      await delay(200);
      if (password !== node.password) throw new ConnectError(node.error, Code.InvalidArgument);
      if (node.isBusy) {
        node.isBusy = false;
        throw new ConnectError("etcdserver: too many requests", Code.ResourceExhausted);
      }
      return { token: "token" };
    });
  });
  const user = { name: "ann", password: "primary", fallback: { name: "bo", password: "fallback" } };
  const client = createRaftClient({ endpoints: [{ name: "a", transport }], user });
  async function put(timeoutMs = 300) {
    const result = client.put({ key }, { timeoutMs });
    await vi.advanceTimersByTimeAsync(Math.max(1000, timeoutMs));
    return result;
  }
  expect(await put()).toMatchObject({ outcome: "failed", code: "deadline exceeded" });
  expect(node.logins.splice(0)).toEqual(["primary", "fallback"]);
  return { node, put };
}

test("calls begin with the fallback credentials while timeouts interrupt their login", async () => {
  const { node, put } = await interruptFallbackLogin();
  expect(await put(100)).toMatchObject({ outcome: "failed", code: "deadline exceeded" });
  expect(await put()).toMatchObject({ outcome: "ok" });
  expect(node.logins).toEqual(["fallback", "fallback"]);
});

test.each([AUTH_FAILED_ERROR, "password was given for no password user"])(
  "a call that began with the fallback credentials tries the primary ones after %j",
  async (error) => {
    const { node, put } = await interruptFallbackLogin();
    [node.password, node.error] = ["primary", error];
    expect(await put(500)).toMatchObject({ outcome: "ok" });
    expect(node.logins).toEqual(["fallback", "primary"]);
  },
);

test("a call that began with the fallback credentials retries their temporary error", async () => {
  const { node, put } = await interruptFallbackLogin();
  node.isBusy = true;
  expect(await put(5000)).toMatchObject({ outcome: "ok" });
});

test("a call fails if both credentials are rejected, and the next begins with the primary ones", async () => {
  const { node, put } = await interruptFallbackLogin();
  node.password = "other";
  expect(await put(500)).toMatchObject({ outcome: "failed", message: AUTH_FAILED_ERROR });
  node.password = "primary";
  expect(await put()).toMatchObject({ outcome: "ok" });
  expect(node.logins).toEqual(["fallback", "primary", "primary"]);
});
