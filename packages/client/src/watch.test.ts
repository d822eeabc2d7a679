/** Tests how a watch resumes after a node fails, and which errors end it. */
import { Code, ConnectError, createRouterTransport } from "@connectrpc/connect";
import { Auth, Watch, type WatchRequest } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test, vi } from "vitest";
import { createRaftClient } from "./client.ts";
import { CompactedError, watch, type Change } from "./watch.ts";

const key = Uint8Array.of(1);
const put = (revision: bigint) => ({ kv: { key, modRevision: revision } });

type Responses = readonly (object | Error)[];

/**
 * Creates one fake node per list of responses. Each node sends its responses and then ends the
 * stream as if it were shutting down.
 */
function scripted(...nodes: readonly Responses[]) {
  const starts: bigint[] = [];
  const endpoints = nodes.map((responses, at) => {
    const transport = createRouterTransport(({ service }) => {
      service(Watch, {
        async *watch(requests: AsyncIterable<WatchRequest>) {
          for await (const { requestUnion } of requests) {
            if (requestUnion.case === "createRequest")
              starts.push(requestUnion.value.startRevision);
            break;
          }
          for (const response of responses) {
            if (response instanceof Error) throw response;
            yield response;
          }
          throw new ConnectError("etcdserver: server stopped", Code.Unavailable);
        },
      });
    });
    return { name: `node ${at + 1}`, transport };
  });
  return { client: createRaftClient({ endpoints }), endpoints, starts };
}

async function take(changes: AsyncIterable<Change>, count: number): Promise<bigint[]> {
  const revisions: bigint[] = [];
  for await (const { revision } of changes) if (revisions.push(revision) === count) break;
  return revisions;
}

test("a watch resumes at the next node after the last revision that it received", async () => {
  const { client, starts } = scripted(
    [{ created: true, header: { revision: 7n } }],
    [{ created: true, header: { revision: 7n } }, { events: [put(9n), put(9n)] }],
    [{ created: true, header: { revision: 9n } }, { events: [put(12n)] }],
  );
  expect(await take(watch(client, { key }), 3)).toEqual([9n, 9n, 12n]);
  expect(starts).toEqual([0n, 8n, 10n]);
});

test("a watch resumes after a progress response, but never moves back or trusts a later creation", async () => {
  const { client, starts } = scripted(
    [{ created: true, header: { revision: 7n } }, { header: { revision: 20n } }],
    [{ created: true, header: { revision: 15n } }, { header: { revision: 15n } }],
    [{ created: true, header: { revision: 30n } }],
    [{ events: [put(25n)] }],
  );
  await take(watch(client, { key }), 1);
  expect(starts).toEqual([0n, 21n, 21n, 21n]);
});

test("a watch requests progress every ten seconds", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const kinds: unknown[] = [];
  const transport = createRouterTransport(({ service }) => {
    service(Watch, {
      async *watch(requests: AsyncIterable<WatchRequest>) {
        for await (const { requestUnion } of requests) {
          kinds.push(requestUnion.case);
          yield {};
        }
      },
    });
  });
  void watch(createRaftClient({ endpoints: [{ name: "node", transport }] }), { key }).next();
  await vi.advanceTimersByTimeAsync(25_000);
  expect(kinds).toEqual(["createRequest", "progressRequest", "progressRequest"]);
});

test.each(["call", "watch"])(
  "a new watch avoids the endpoint at which a %s has failed",
  async (kind) => {
    const [first, second] = scripted([], [{ events: [put(4n)] }]).endpoints;
    const ready = vi.fn(() => Promise.reject(new ConnectError("silent", Code.Unavailable)));
    const client = createRaftClient({ endpoints: [{ ...first!, ready }, second!] });
    await (kind === "call" ? client.range({ key }) : take(watch(client, { key }), 1));
    await take(watch(client, { key }), 1);
    expect(ready).toHaveBeenCalledOnce();
  },
);

test("a watch fails over to another node if its node has no leader", async () => {
  const isolated = createRouterTransport(({ service }) => {
    service(Watch, {
      async *watch(_requests, { requestHeader }) {
        yield { created: true };
        // Like etcd, the node ends only the streams that require a leader.
        if (requestHeader.get("hasleader") !== "true") await new Promise(() => {});
        throw new ConnectError("etcdserver: no leader", Code.Unavailable);
      },
    });
  });
  const { endpoints } = scripted([{ created: true }, { events: [put(4n)] }]);
  const client = createRaftClient({
    endpoints: [{ name: "isolated", transport: isolated }, ...endpoints],
  });
  expect(await take(watch(client, { key, fromRevision: 3n }), 1)).toEqual([4n]);
});

test("a watch's login asks for a leader, and so leaves a stale node", async () => {
  const stale = createRouterTransport(({ service }) => {
    service(Auth, {
      async authenticate(_request, { requestHeader }) {
        if (requestHeader.get("hasleader") !== "true") await new Promise(() => {});
        throw new ConnectError("the node is not keeping up", Code.Unavailable);
      },
    });
  });
  const user = { name: "ann", password: "secret" };
  const client = createRaftClient({ endpoints: [{ name: "stale", transport: stale }], user });
  const onRetry = ({ message }: { message: string }): never => {
    throw new Error(`retried: ${message}`);
  };
  await expect(take(watch(client, { key, onRetry }), 1)).rejects.toThrow(
    "retried: the node is not",
  );
});

test("a watch throws on compaction and on errors that are not retryable", async () => {
  const compacted = scripted([{ created: true }, { canceled: true, compactRevision: 30n }]);
  const watching = take(watch(compacted.client, { key, fromRevision: 3n }), 1);
  await expect(watching).rejects.toThrow(CompactedError);
  await expect(watching).rejects.toMatchObject({ revision: 30n });
  const unimplemented = scripted([new ConnectError("no such method", Code.Unimplemented)]);
  await expect(take(watch(unimplemented.client, { key }), 1)).rejects.toThrow("no such method");
  const denied = { created: true, canceled: true, cancelReason: "etcdserver: permission denied" };
  await expect(take(watch(scripted([denied]).client, { key }), 1)).rejects.toThrow("denied");
});

test.each(["", "rpc error: code = Unauthenticated desc = "])(
  "a watch that is refused for an expired token is opened again (prefix '%s')",
  async (prefix) => {
    const cancelReason = `${prefix}etcdserver: invalid auth token`;
    const { client } = scripted(
      [{ created: true, canceled: true, cancelReason }],
      [{ created: true }, { events: [put(4n)] }],
    );
    expect(await take(watch(client, { key }), 1)).toEqual([4n]);
  },
);

const REJECTED = { created: true, canceled: true, cancelReason: "etcdserver: invalid auth token" };

test.each([
  ["15 s of rejections", [], 4],
  ["15 s of rejections that follow a success", [REJECTED, REJECTED, { created: true }], 7],
  [
    "15 s of rejections that follow an outage",
    [REJECTED, new ConnectError("down", Code.Unavailable)],
    6,
  ],
])("an established watch with a fixed token ends after %s", async (_title, earlier, retryCount) => {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const responses: object[] = [{ created: true }];
  const client = createRaftClient({ endpoints: scripted(responses).endpoints, token: "valid" });
  let count = 0;
  const onRetry = (): void => {
    responses[0] = earlier[count++] ?? REJECTED;
    vi.advanceTimersByTime(5000);
  };
  await expect(take(watch(client, { key, onRetry }), 1)).rejects.toThrow("invalid auth token");
  expect(count).toBe(retryCount);
});

test("a rejected fixed token ends a new watch at once", async () => {
  const { endpoints } = scripted([REJECTED], [{ events: [put(4n)] }]);
  const client = createRaftClient({ endpoints, token: "outdated" });
  await expect(take(watch(client, { key }), 1)).rejects.toThrow("invalid auth token");
});

test("a watch reports the endpoint and the cause of each retry", async () => {
  const { client } = scripted(
    [],
    [new ConnectError("reset", Code.Internal)],
    [{ events: [put(4n)] }],
  );
  const onRetry = vi.fn();
  await take(watch(client, { key, onRetry }), 1);
  expect(onRetry.mock.calls).toEqual([
    [{ endpoint: "node 1", code: "unavailable", message: "etcdserver: server stopped" }],
    [{ endpoint: "node 2", code: "internal", message: "reset" }],
  ]);
});
