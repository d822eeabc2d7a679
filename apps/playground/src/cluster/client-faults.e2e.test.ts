/**
 * Tests client faults and client events on real nodes. The playground runs in this process, so the
 * tests' own clients are identified by their user agents, and child processes by their pids.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { createClient, type Interceptor } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { NodeConnection } from "@raftarium/client/node-connection";
import { agentClientId, clientById, leaderOf, processClientId } from "@raftarium/observer";
import type { ClientEvent, ClientEventOf, Observation } from "@raftarium/observer";
import { KV, Lease, Watch, type WatchResponse } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { RenewalService } from "@raftarium/protocol/machine";
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from "vitest";
import { parsePlaygroundOptions } from "../base/options.ts";
import { bundleNode } from "../local/bundle.ts";
import { startPlayground, type Playground } from "../playground.ts";
import { STUB_WEB_UI } from "../testing/playground.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const base64 = (text: string): string => Buffer.from(text).toString("base64");
const observations: Observation[] = [];
let playground: Playground;

beforeAll(async () => {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-client-faults-"));
  const options = parsePlaygroundOptions([
    "--nodes=3",
    "--port=0",
    "--speed=1",
    `--data-dir=${directory}`,
  ]);
  playground = await startPlayground({ ...options, report: () => {} }, () => ({
    freshDir: directory,
    nodeProgram: () => bundleNode(join(import.meta.dirname, "../../../.."), null),
    page: async () => STUB_WEB_UI,
  }));
  playground.stream.onChange((_view, released) => observations.push(...released));
  await playground.ready;
  // With these timeouts, a slow host causes no election.
  await playground.cluster.setTiming({
    heartbeatMs: 150,
    electionTimeoutMinMs: 10_000,
    electionTimeoutMaxMs: 12_000,
  });
  await playground.stream.when((view) => leaderOf(view) !== undefined);
});
afterEach(() => playground.cluster.heal());
afterAll(() => playground.close());

function followerId(): number {
  const leaderId = leaderOf(playground.stream.view())?.nodeId;
  return [1, 2, 3].find((nodeId) => nodeId !== leaderId)!;
}

function eventsOf<Kind extends ClientEvent["kind"]>(id: string, kind: Kind): ClientEventOf<Kind>[] {
  return observations.flatMap(({ body }) =>
    body.kind === "client-event" && body.clientId === id && body.event.kind === kind
      ? [body.event as ClientEventOf<Kind>]
      : [],
  );
}

/** Puts a key as the playground, which client faults do not affect, and returns the revision. */
async function put(key: string, nodeId: number | null = null): Promise<number> {
  const kv = createClient(KV, playground.cluster.route(nodeId).transport);
  const { header } = await kv.put({ key: bytes(key) });
  // This read is a barrier: once it returns, the node has applied the write and has handled earlier
  // requests.
  await kv.range({ key: bytes(key) });
  await playground.stream.caughtUp();
  return Number(header?.revision);
}

let clientCount = 0;

/** Connects a new client to a follower, over gRPC and JSON, and waits until it is identified. */
async function newClient(nodeId = followerId()) {
  const agent = `client-${(clientCount += 1)}`;
  const id = agentClientId("127.0.0.1", agent);
  const baseUrl = `http://${playground.cluster.process(nodeId).address}`;
  const sessionManager = new NodeConnection(baseUrl);
  onTestFinished(() => sessionManager.close());
  const identify: Interceptor = (next) => (request) => {
    request.header.set("user-agent", agent);
    return next(request);
  };
  const transport = createGrpcTransport({ baseUrl, sessionManager, interceptors: [identify] });
  const kv = createClient(KV, transport);
  await kv.range({ key: bytes("first"), serializable: true });
  await expect.poll(() => clientById(playground.stream.view(), id)).toBeDefined();
  const json = (path: string, body: object): Promise<Response> =>
    fetch(`${baseUrl}/v3/${path}`, {
      method: "POST",
      // Close the connection, because fetch would otherwise reuse it for other test clients.
      headers: { "user-agent": agent, connection: "close" },
      body: JSON.stringify(body),
    });
  const watch = (key: string, startRevision = 0, count = 1) => {
    const value = { key: bytes(key), startRevision: BigInt(startRevision) };
    async function* requests() {
      for (let sent = 0; sent < count; sent += 1) {
        yield { requestUnion: { case: "createRequest", value } } as const;
      }
      await new Promise(() => {});
    }
    const state = { responses: [] as WatchResponse[], isBroken: false };
    const options = { headers: { hasleader: "true" } };
    (async () => {
      const responses = createClient(Watch, transport).watch(requests(), options);
      for await (const response of responses) state.responses.push(response);
    })().catch(() => (state.isBroken = true));
    return state;
  };
  return { id, nodeId, transport, kv, json, watch };
}

test("a watcher that is closed as jetcd does it is not reported as a rejected call", async () => {
  const { id, transport, kv } = await newClient();
  const requests = Readable.from([
    { requestUnion: { case: "createRequest", value: { key: bytes("closed") } } },
    { requestUnion: { case: "cancelRequest", value: {} } },
  ]);
  const responses = Readable.from(createClient(Watch, transport).watch(requests));
  await expect(responses.toArray()).rejects.toThrow("watch canceled");
  // This rejection is reported no earlier than the end of the stream.
  await expect(kv.put({})).rejects.toThrow("key is not provided");
  await expect
    .poll(() => clientById(playground.stream.view(), id)?.rejected)
    .toMatchObject([{ method: "Put" }]);
});

test("reads, writes, leases and locks are reported over gRPC and JSON", async () => {
  const { id, transport, kv, json } = await newClient();
  const { ID } = await createClient(Lease, transport).leaseGrant({ TTL: 60n });
  const leaseId = ID.toString(16);
  const key = Uint8Array.of(0x61, 0xff);
  const { header } = await kv.txn({
    compare: [{ key: bytes("guard"), targetUnion: { case: "version", value: 0n } }],
    success: [
      { request: { case: "requestPut", value: { key, lease: ID } } },
      { request: { case: "requestRange", value: { key, keysOnly: true } } },
    ],
  });
  const revision = Number(header?.revision);
  await json("kv/range", { key: base64("a"), range_end: base64("b") });
  await (await json("lease/keepalive", { ID: String(ID) })).text();
  await createClient(Lock, transport).lock({ name: bytes("lock"), lease: ID });
  await expect
    .poll(() => playground.stream.view().leases?.leases[0]?.client)
    .toMatchObject({ id, address: expect.stringMatching(/^127\.0\.0\.1:\d+$/) });
  await playground.cluster.revokeLease(leaseId);
  await (await json("lease/keepalive", { ID: String(ID) })).text();

  await expect
    .poll(() => clientById(playground.stream.view(), id)?.rejected)
    .toEqual([{ method: "LeaseKeepAlive", code: "NOT_FOUND", count: 1 }]);
  expect(eventsOf(id, "write")).toMatchObject([
    {
      method: "txn",
      changes: [{ key: "a\xff", deletes: false, leaseId }],
      compared: [{ key: "guard", rangeEnd: "" }],
      succeeded: true,
      revision,
      response: "sent",
    },
  ]);
  expect(eventsOf(id, "read").slice(1)).toMatchObject([
    { range: { key: "a\xff" }, revision, partial: true },
    { range: { key: "a", rangeEnd: "b" }, revision, partial: false },
  ]);
  expect(eventsOf(id, "lease-granted")).toMatchObject([{ leaseId, ttlSeconds: 60 }]);
  expect(eventsOf(id, "lease-renewed").map(({ ttlSeconds }) => ttlSeconds)).toEqual([60, 0]);
  expect(eventsOf(id, "lock-acquired")).toMatchObject([{ key: `lock/${leaseId}`, leaseId }]);
  expect(clientById(playground.stream.view(), id)?.leaseIds).toEqual([]);
});

test("the unary renewals of raftarium/client are reported like keep-alives", async () => {
  const { id, transport } = await newClient();
  const { ID } = await createClient(Lease, transport).leaseGrant({ TTL: 60n });
  const renewals = createClient(RenewalService, transport);
  await renewals.renew({ ID });
  await playground.cluster.revokeLease(ID.toString(16));
  await renewals.renew({ ID });
  await expect
    .poll(() => eventsOf(id, "lease-renewed").map(({ ttlSeconds }) => ttlSeconds))
    .toEqual([60, 0]);
});

test("a client that is cut off receives nothing until the cluster is healed, while another client is served", async () => {
  const [client, other] = [await newClient(), await newClient()];
  const [watch, otherWatch] = [client.watch("cut"), other.watch("cut")];
  await expect.poll(() => watch.responses.length + otherWatch.responses.length).toBe(2);
  await playground.cluster.setClientFault(client.id, "cut");
  const writes = [
    client.kv.put({ key: bytes("during the cut") }),
    client.json("kv/put", { key: base64("during the cut") }),
  ];
  const revision = await put("cut", client.nodeId);
  await expect.poll(() => eventsOf(other.id, "watch-sent")).toHaveLength(1);
  expect(watch.responses).toHaveLength(1);
  expect(eventsOf(client.id, "watch-sent")).toEqual([]);
  expect((await other.kv.range({ key: bytes("during the cut") })).count).toBe(0n);

  await playground.cluster.heal();
  await Promise.all(writes);
  await expect.poll(() => watch.responses).toHaveLength(2);
  await expect
    .poll(() => eventsOf(client.id, "watch-sent"))
    .toMatchObject([{ revision, eventCount: 1 }]);
  expect(clientById(playground.stream.view(), client.id)?.fault).toBeUndefined();
});

test("held responses that a reset discards are never reported as sent", async () => {
  const { id, nodeId, kv, watch } = await newClient();
  const state = watch("held");
  await expect.poll(() => state.responses).toHaveLength(1);
  await playground.cluster.setClientFault(id, "hold-responses");
  const failure = kv.put({ key: bytes("held") }).catch((error: unknown) => error);
  await expect.poll(() => eventsOf(id, "write")).toMatchObject([{ response: "held" }]);
  await put("held", nodeId);
  await playground.cluster.setClientFault(id, "reset");
  expect(await failure).toBeInstanceOf(Error);
  await expect
    .poll(() => eventsOf(id, "watch-ended"))
    .toMatchObject([{ cause: "closed", reason: "reset" }]);
  await expect.poll(() => eventsOf(id, "disconnected")).toMatchObject([{ byGate: true }]);
  expect(state).toMatchObject({ isBroken: true, responses: { length: 1 } });
  expect(eventsOf(id, "watch-sent")).toEqual([]);
});

test("a held watch request starts after the writes that were made meanwhile", async () => {
  const { id, kv, watch } = await newClient();
  await playground.cluster.setClientFault(id, "hold-watches");
  const state = watch("late");
  await expect.poll(() => eventsOf(id, "watch-held")).toHaveLength(1);
  const { header } = await kv.put({ key: bytes("late") });
  await playground.cluster.setClientFault(id, "restore");
  await expect
    .poll(() => eventsOf(id, "watch-created"))
    .toMatchObject([
      { startRevision: 0, headerRevision: Number(header?.revision), requireLeader: true },
    ]);
  await expect.poll(() => state.responses).toMatchObject([{ created: true }]);
});

test("a watch from a past revision is confirmed with the current revision, as in etcd", async () => {
  const { nodeId, watch } = await newClient();
  const first = await put("past", nodeId);
  const current = await put("past", nodeId);
  const state = watch("past", first);
  await expect.poll(() => state.responses[0]?.header?.revision).toBe(BigInt(current));
});

test.each(["gRPC", "JSON"])("only one response to a %s write is lost", async (protocol) => {
  const { id, kv, json } = await newClient();
  const key = `lost over ${protocol}`;
  const write = (): Promise<unknown> =>
    protocol === "gRPC" ? kv.put({ key: bytes(key) }) : json("kv/put", { key: base64(key) });
  await playground.cluster.setClientFault(id, "lose-response");
  await kv.deleteRange({ key: bytes("a delete that changes nothing is answered") });
  await expect(write()).rejects.toThrow();
  await write();
  expect((await kv.range({ key: bytes(key) })).kvs[0]?.version).toBe(2n);
  await expect.poll(() => eventsOf(id, "write")).toHaveLength(3);
  const [, lost, repeated] = eventsOf(id, "write");
  expect([lost?.response, repeated?.response]).toEqual(["lost", "sent"]);
  expect(lost?.digest).toBe(repeated?.digest);
  expect(clientById(playground.stream.view(), id)?.fault).toBeUndefined();
});

test("the lose-txn-response fault drops only the response to a transaction that changes a key", async () => {
  const { id, kv } = await newClient();
  const key = bytes("lost transaction");
  const success = [{ request: { case: "requestPut", value: { key } } } as const];
  const isAbsent = [{ key, targetUnion: { case: "version", value: 0n } } as const];
  await playground.cluster.setClientFault(id, "lose-txn-response");
  await kv.put({ key });
  expect((await kv.txn({ compare: isAbsent, success })).succeeded).toBe(false);
  await expect(kv.txn({ success })).rejects.toThrow();
  await kv.txn({ success });
  expect((await kv.range({ key })).kvs[0]?.version).toBe(3n);
  await expect
    .poll(() => eventsOf(id, "write").map(({ response }) => response))
    .toEqual(["sent", "sent", "lost", "sent"]);
});

test("a streamed range is reported as one read", async () => {
  const { id, nodeId, kv } = await newClient();
  await put("streamed/a");
  const revision = await put("streamed/b", nodeId);
  const range = { key: "streamed/", rangeEnd: "streamed0" };
  for (const limit of [0n, 1n]) {
    const request = { key: bytes(range.key), rangeEnd: bytes(range.rangeEnd), limit };
    for await (const _part of kv.rangeStream(request));
  }
  await expect
    .poll(() => eventsOf(id, "read").slice(1))
    .toMatchObject([
      { range, revision, partial: false },
      { range, revision, partial: true },
    ]);
});

test("a burst of watches on a compacted revision is counted exactly, but only some are reported individually", async () => {
  const { id, nodeId, watch } = await newClient();
  await put("storm");
  const compactRevision = await playground.cluster.compact();
  await put("storm", nodeId);
  watch("storm", 1, 1500);
  await expect
    .poll(() => clientById(playground.stream.view(), id)?.rejected)
    .toEqual([{ method: "Watch", code: "COMPACTED", count: 1500 }]);
  const created = eventsOf(id, "watch-created");
  const omittedCount = (): number =>
    eventsOf(id, "omitted").reduce((sum, { count }) => sum + count, 0);
  await expect.poll(omittedCount).toBe(1500 - created.length);
  expect(created.length).toBeLessThan(1500);
  expect(eventsOf(id, "watch-ended")).toHaveLength(created.length);
  expect(eventsOf(id, "watch-ended")[0]).toMatchObject({ cause: "compacted", compactRevision });
});

/** Forwards a port to a node from a grandchild process, which is then the client of the node. */
async function startRelay(
  address: string,
): Promise<{ id: string; programId: string; url: string }> {
  const relay = `
    const net = require("node:net");
    const server = net.createServer((client) => {
      const node = net.connect(${address.split(":")[1]}, "127.0.0.1");
      require("node:stream").pipeline(client, node, client, () => {});
    }).listen(0, "127.0.0.1", () => console.log(server.address().port + " " + process.pid));
    process.stdin.on("end", () => process.exit()).resume();`;
  const child = spawn("sh", ["-c", '"$0" -e "$1"; exit', process.execPath, relay]);
  onTestFinished(() => void child.stdin.end());
  const [port, pid] = String((await once(child.stdout, "data"))[0])
    .split(" ")
    .map(Number);
  const [id, programId] = [processClientId(pid!), processClientId(child.pid!)];
  return { id, programId, url: `http://127.0.0.1:${port}` };
}

test("a process that is cut off gets no response to pings or handshakes, even from a restarted node", async ({
  skip,
}) => {
  skip(
    !["linux", "darwin"].includes(process.platform),
    "finding a client's process needs /proc or lsof",
  );
  const { cluster } = playground;
  const nodeId = followerId();
  const { id, programId, url } = await startRelay(cluster.process(nodeId).address);
  const answers: string[] = [];
  const connect = (name: string) => {
    const session = connectHttp2(url).on("error", () => {});
    onTestFinished(() => session.destroy());
    return session.on("remoteSettings", () => answers.push(name));
  };
  const idle = connect("idle");
  await expect.poll(() => answers).toEqual(["idle"]);
  cluster.nameClient(id, "relay");
  await cluster.setClientFault("relay", "cut");
  idle.ping(() => answers.push("ping"));
  connect("new");
  await put("a round trip", nodeId);
  await (await newClient(nodeId)).kv.put({ key: bytes("another round trip") });
  expect(answers).toEqual(["idle"]);
  await cluster.setClientFault("relay", "restore");
  await expect.poll(() => answers.toSorted()).toEqual(["idle", "new", "ping"]);

  // A fault that is set on the parent program also applies to the process that it started.
  await cluster.setClientFault(programId, "refuse");
  await cluster.crash(nodeId);
  await cluster.restart(nodeId);
  const read = () => fetch(`${url}/v3/kv/range`, { method: "POST", body: '{"key":"YQ=="}' });
  await expect(read()).rejects.toThrow("fetch failed");
  await cluster.setClientFault(programId, "restore");
  await expect.poll(async () => (await read()).status).toBe(200);
  await expect
    .poll(() => clientById(playground.stream.view(), id))
    .toMatchObject({ name: "relay", command: "node", connections: [{ nodeId }] });
});

test("a request that HTTP/2 refuses as malformed is counted", async () => {
  const session = connectHttp2(`http://${playground.cluster.process(followerId()).address}`);
  onTestFinished(() => session.destroy());
  session
    .request({ ":method": "POST", ":authority": "#initially=[a;b]" })
    .on("error", () => {})
    .end();
  await expect
    .poll(() => playground.stream.view().clients?.flatMap(({ rejected }) => rejected))
    .toContainEqual({ method: "HTTP/2", code: "PROTOCOL_ERROR", count: 1 });
});

test("setting a fault on an unknown client fails with an error that lists the known ids", async () => {
  await newClient();
  await expect(playground.cluster.setClientFault("stranger", "cut")).rejects.toThrow(
    /expected the id or name of a client, got stranger; the ids are .*client-/,
  );
});
