/** Tests the public surface, and the rules that hold for each of its functions and methods. */
import { createRouterTransport } from "@connectrpc/connect";
import { KV } from "@raftarium/protocol/etcd";
import { SessionService } from "@raftarium/protocol/machine";
import { assert, describe, expect, expectTypeOf, test, vi } from "vitest";
import * as library from "./library.ts";
import type { Compare, RaftClient, RequestOp, WriteSession } from "./library.ts";

const transport = createRouterTransport(({ service }) =>
  service(SessionService, { openSession: () => ({ session: 1n }) }),
);
const sends = [vi.spyOn(transport, "unary"), vi.spyOn(transport, "stream")];
const endpoints = [{ name: "a", transport }];
const client = library.createRaftClient({ endpoints });
const opened = await library.openSession(client);
assert(opened.outcome === "ok");
const session = opened.value;

/** Returns the arguments of a valid call that has these options. */
type Arguments = (options: object) => unknown[];
const request: Arguments = (options) => [{}, options];

// The compiler requires an entry for each public member.
const FUNCTIONS: Record<
  Exclude<keyof typeof library, "bytesOf" | "createClusterTimeout">,
  Arguments
> = {
  connectNodes: (options) => [["127.0.0.1:1"], options],
  connectPlayground: (options) => ["http://127.0.0.1:1", options],
  createRaftClient: (options) => [{ endpoints, ...options }],
  openSession: (options) => [client, options],
  holdLease: (options) => [client, options],
  lock: (options) => [client, "job", options],
  campaign: (options) => [client, "job", "me", options],
  watch: (options) => [client, { key: "a", ...options }],
};
const WRITES: Record<Exclude<keyof WriteSession, "id" | "close">, Arguments> = {
  put: request,
  deleteRange: request,
  txn: request,
  compact: request,
  propose: request,
};
const METHODS: Record<keyof RaftClient, Arguments> = {
  ...WRITES,
  range: request,
  query: request,
  setVoters: request,
  status: (options) => [options],
  call: (options) => [KV.method.put, {}, options],
};

/** Returns the message with which a call is refused, whether it is thrown or returned. */
async function findRefusal(act: unknown, args: unknown[]): Promise<unknown> {
  try {
    let result = await (act as (...given: unknown[]) => Promise<object>)(...args);
    if (Symbol.asyncIterator in result) await (result as AsyncGenerator).next();
    if (Array.isArray(result)) [{ outcome: result }] = result as [{ outcome: object }];
    expect(result).toMatchObject({ outcome: "failed", code: "invalid argument", attempts: 0 });
    return (result as { message: string }).message;
  } catch (error) {
    if (error instanceof TypeError) return error.message;
    throw error;
  }
}

describe.each([
  ["library", library, FUNCTIONS],
  ["client", client, METHODS],
  ["session", session, WRITES],
] as const)("%s", (_, owner, members) => {
  test.each(Object.entries(members))(
    "%s sends nothing with an extra argument, or a malformed timeout or signal",
    async (name, argumentsWith) => {
      vi.clearAllMocks();
      const act: unknown = Reflect.get(owner, name);
      expect(await findRefusal(act, [...argumentsWith({}), {}])).toContain("an extra argument");
      for (const timeoutMs of ["5000", Number.NaN, 5000n])
        expect(await findRefusal(act, argumentsWith({ timeoutMs }))).toContain("timeoutMs");
      expect(await findRefusal(act, argumentsWith({ signal: new AbortController() }))).toContain(
        "signal: expected an AbortSignal",
      );
      for (const send of sends) expect(send).not.toHaveBeenCalled();
    },
  );
});

test("watch refuses a connection in the place of its client", () => {
  const connection = library.connectNodes(["127.0.0.1:1"]);
  expect(() => library.watch(connection as never, { key: "a" })).toThrow("the field client");
});

test("the public types and the errors list only the documented options", async () => {
  const lease = ["ttlSeconds", "timeoutMs", "signal", "headers"] as const;
  expectTypeOf<keyof library.LockOptions>().toEqualTypeOf<(typeof lease)[number]>();
  expect(await findRefusal(library.lock, FUNCTIONS.lock({ typo: 1 }))).toContain(
    `only ${lease.join(", ")}, got`,
  );
  const connect = ["timeoutMs", "readAttemptMs", "signal", "user", "token", "tls"] as const;
  expectTypeOf<keyof library.ConnectOptions>().toEqualTypeOf<(typeof connect)[number]>();
  expect(await findRefusal(library.connectNodes, FUNCTIONS.connectNodes({ typo: 1 }))).toContain(
    `only ${connect.join(", ")}, got`,
  );
});

test("a transaction takes lists that were built with its exported types", async () => {
  const keys = ["a", "b"];
  const compare = keys.map((key): Compare => ({ key, targetUnion: { case: "value", value: "" } }));
  const success = keys.map((key): RequestOp => ({
    request: { case: "requestPut", value: { key } },
  }));
  expect(await client.txn({ compare, success })).toMatchObject({ code: "unimplemented" });
});
