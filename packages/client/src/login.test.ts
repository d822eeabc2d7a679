/** Tests how the client logs in and refreshes its auth token. */
import { Code, ConnectError, createRouterTransport } from "@connectrpc/connect";
import { Auth, KV } from "@raftarium/protocol/etcd";
import { expect, test, vi } from "vitest";
import { createRaftClient } from "./client.ts";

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
  return { state, clientOf };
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
