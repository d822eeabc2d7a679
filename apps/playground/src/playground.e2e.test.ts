/**
 * Tests the gateway, the RPCs and node configuration, using fake node processes and a stub web UI.
 * The tests with real nodes are in test/.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fromBinary } from "@bufbuild/protobuf";
import { Code, ConnectError, createClient } from "@connectrpc/connect";
import { createConnectTransport, createGrpcWebTransport } from "@connectrpc/connect-node";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { createFold, type ClusterView, type Observation } from "@raftarium/observer";
import {
  Health,
  MessageKind,
  ObserveResponseSchema,
  ObserverService,
  Role,
  type ObserveResponse,
  type Place,
} from "@raftarium/protocol/observer";
import { Health as HealthService } from "@raftarium/protocol/health";
import { StepAction } from "@raftarium/protocol/control";
import { listenGateway } from "./gateway.ts";
import { startWithFakeNodes, type ConfigureCall } from "./testing/playground.ts";

type Playground = Awaited<ReturnType<typeof startWithFakeNodes>>;

let started: Playground;
let port: Playground["port"];
let stream: Playground["stream"];
let cluster: Playground["cluster"];
let playground: Playground["playground"];
let kv: Playground["kv"];
let configured: Playground["configured"];
let httpRequest: Playground["httpRequest"];

beforeAll(async () => {
  started = await startWithFakeNodes();
  ({ port, stream, cluster, playground, kv, configured, httpRequest } = started);
});

afterAll(() => started.close());

/** Polling options for waiting on the node processes. */
const WAIT_OPTIONS = { timeout: 60_000, interval: 10 };

/** Before each test, all nodes are running, all links are healthy, and node 1 is the leader. */
beforeEach(async () => {
  for (const { nodeId, health } of cluster.processes()) {
    if (health === "paused") await cluster.resume(nodeId);
    else if (health !== "running") await cluster.restart(nodeId);
  }
  await cluster.heal();
  await vi.waitFor(() => expect(cluster.leader()).toBeDefined(), WAIT_OPTIONS);
});

async function rejectionOf(call: Promise<unknown>): Promise<string> {
  const error = await call.then(
    () => new Error("expected the call to be rejected"),
    (reason: unknown) => reason,
  );
  if (!(error instanceof ConnectError)) throw error;
  return `${Code[error.code]}: ${error.rawMessage}`;
}

test("GetCluster lists each process with its node's Raft state", async () => {
  const { nodes } = await vi.waitFor(async () => {
    const seen = await playground.getCluster({});
    expect(seen.nodes[0]?.role).toBe(Role.LEADER);
    return seen;
  }, WAIT_OPTIONS);
  expect(nodes).toHaveLength(3);
  const first = nodes[0];
  expect(first).toMatchObject({
    id: 1n,
    health: Health.RUNNING,
    incarnation: 1n,
    term: 3n,
    leaderId: 1n,
    commitIndex: 12n,
    appliedIndex: 11n,
    lastIndex: 12n,
  });
  expect(first?.address).toMatch(/^127\.0\.0\.1:\d+$/);
  expect(first?.pid).toBeGreaterThan(1);
});

test("GetCluster does not report a crashed or restarting node as the leader", async () => {
  const first = async () => (await playground.getCluster({})).nodes[0];
  await vi.waitFor(async () => expect((await first())?.role).toBe(Role.LEADER), WAIT_OPTIONS);
  await playground.crashNode({ nodeId: 1n });
  const dead = { role: Role.FOLLOWER, leaderId: 0n, term: 3n, commitIndex: 12n };
  expect(await first()).toMatchObject({ health: Health.CRASHED, ...dead });
  const restarted = cluster.restart(1);
  // Suspend the process, so that it is still starting when GetCluster is called.
  const { pid } = cluster.process(1);
  process.kill(pid, "SIGSTOP");
  expect(await first()).toMatchObject({ health: Health.STARTING, ...dead });
  process.kill(pid, "SIGCONT");
  await restarted;
});

test("every node receives the configured speed once the cluster has its first leader", async () => {
  const received = { speed: 0.5, frozen: false };
  await vi.waitFor(async () => {
    const all = await Promise.all([1, 2, 3].map(configured));
    expect(all).toMatchObject([received, received, received]);
  }, WAIT_OPTIONS);
});

test("crash, restart, pause, resume and stop change the process and its health", async () => {
  const health = async () => (await playground.getCluster({})).nodes[1]?.health;
  await playground.crashNode({ nodeId: 2n });
  expect(await health()).toBe(Health.CRASHED);
  await playground.restartNode({ nodeId: 2n });
  expect(await health()).toBe(Health.RUNNING);
  await playground.pauseNode({ nodeId: 2n });
  expect(await health()).toBe(Health.PAUSED);
  await playground.resumeNode({ nodeId: 2n });
  expect(await health()).toBe(Health.RUNNING);
  await playground.stopNode({ nodeId: 2n });
  expect(await health()).toBe(Health.STOPPED);
});

test("a node that was down or paused during a partition command gets the partition when it comes back", async () => {
  await playground.crashNode({ nodeId: 2n });
  await playground.pauseNode({ nodeId: 3n });
  await playground.partition({ groups: [{ nodeIds: [1n] }, { nodeIds: [2n, 3n] }] });
  expect((await configured(1)).links).toEqual(["2>1", "3>1"]);
  await playground.restartNode({ nodeId: 2n });
  await playground.resumeNode({ nodeId: 3n });
  expect((await configured(2)).links).toEqual(["1>2"]);
  expect((await configured(3)).links).toEqual(["1>3"]);
  await playground.heal({});
  expect(await Promise.all([1, 2, 3].map(async (id) => (await configured(id)).links))).toEqual([
    [],
    [],
    [],
  ]);
});

test("a link fault is sent only to the link's target node", async () => {
  await playground.setLink({ source: 1n, target: 3n, delayMs: 20, dropRate: 0.5 });
  expect((await configured(3)).links).toEqual(["1>3"]);
  expect((await configured(1)).links).toEqual([]);
  const { links } = await playground.getCluster({});
  expect(links).toMatchObject([{ source: 1n, target: 3n, delayMs: 20, dropRate: 0.5, cut: false }]);
});

test("Step reaches a node only while the cluster is frozen, and Thaw unfreezes it", async () => {
  const step = { nodeId: 1n, action: StepAction.DELIVER };
  expect(await rejectionOf(playground.step(step))).toBe(
    "FailedPrecondition: cannot step node 1: expected the cluster to be frozen, but it is running",
  );
  await playground.freeze({});
  expect((await configured(1)).frozen).toBe(true);
  expect(await rejectionOf(playground.step(step))).toBe(
    "NotFound: node 1 could not step: there is no such message here",
  );
  await playground.thaw({});
  expect((await configured(1)).frozen).toBe(false);
});

test("invalid playground requests are rejected with a status code and an explanation", async () => {
  const unknownNode = "NotFound: expected a node id from 1 to 3, got 9";
  expect(await rejectionOf(playground.crashNode({ nodeId: 9n }))).toBe(unknownNode);
  expect(await rejectionOf(playground.campaign({ nodeId: 9n }))).toBe(unknownNode);
  expect(await rejectionOf(playground.setLink({ source: 9n, target: 1n }))).toBe(unknownNode);
  expect(await rejectionOf(playground.partition({ groups: [{ nodeIds: [9n] }] }))).toBe(
    unknownNode,
  );
  expect(await rejectionOf(playground.pauseNode({}))).toContain("got 0");
  expect(await rejectionOf(playground.setSpeed({ speed: 2 }))).toBe(
    "InvalidArgument: cannot set the speed: expected a number from 0.001 to 1 (1 is real time), got 2",
  );
  expect(await rejectionOf(playground.setSpeed({ speed: Number.NaN }))).toContain("got NaN");
  expect(
    await rejectionOf(playground.setLink({ source: 1n, target: 2n, dropRate: 1.5 })),
  ).toContain("InvalidArgument: cannot set the link from 1 to 2: expected drop_rate");
  const unknownKind = { source: 1n, target: 2n, messageKinds: [MessageKind.UNSPECIFIED] };
  expect(await rejectionOf(playground.setLink(unknownKind))).toContain(
    "InvalidArgument: cannot decode",
  );
  expect(await rejectionOf(playground.setLink({ source: 1n, target: 1n }))).toContain(
    "InvalidArgument",
  );
  expect(await rejectionOf(playground.transferLeadership({ nodeId: 1n }))).toContain(
    "FailedPrecondition: cannot transfer leadership to node 1: it is already the leader",
  );
  await playground.crashNode({ nodeId: 2n });
  expect(await rejectionOf(playground.crashNode({ nodeId: 2n }))).toBe(
    "FailedPrecondition: cannot crash node 2: expected it to be starting or running or paused, " +
      "but it is crashed (SIGKILL)",
  );
  expect(await rejectionOf(playground.campaign({ nodeId: 2n }))).toContain("but it is crashed");
});

test("client API calls go to the node named in the header, or else to the leader", async () => {
  expect((await configured(3)).nodeId).toBe(3);
  let respondingNodeId: string | null = null;
  const { kvs } = await kv.range(
    { key: new TextEncoder().encode("x") },
    { onHeader: (headers) => (respondingNodeId = headers.get("raftarium-node-id")) },
  );
  expect((JSON.parse(new TextDecoder().decode(kvs[0]?.value)) as ConfigureCall).nodeId).toBe(1);
  expect(respondingNodeId).toBe("1");

  await playground.crashNode({ nodeId: 1n });
  const other = await kv.range({ key: new TextEncoder().encode("x") });
  expect(
    (JSON.parse(new TextDecoder().decode(other.kvs[0]?.value)) as ConfigureCall).nodeId,
  ).not.toBe(1);
});

test("the proxy returns a node's error unchanged, and names a node that is unavailable", async () => {
  const key = new TextEncoder().encode("refuse");
  expect(await rejectionOf(kv.range({ key }))).toBe(
    "OutOfRange: etcdserver: mvcc: required revision",
  );
  const to = (id: string) => kv.range({ key }, { headers: { "raftarium-node-id": id } });
  expect(await rejectionOf(to("nine"))).toContain("InvalidArgument: cannot choose a node");
  expect(await rejectionOf(to("9"))).toBe("NotFound: expected a node id from 1 to 3, got 9");
  await playground.crashNode({ nodeId: 2n });
  expect(await rejectionOf(to("2"))).toBe(
    "FailedPrecondition: cannot call node 2: expected it to be running, but it is crashed",
  );
});

test("the merged stream starts with the current state and continues with live observations", async () => {
  const observer = createClient(
    ObserverService,
    createGrpcWebTransport({ baseUrl: `http://127.0.0.1:${port}`, httpVersion: "1.1" }),
  );
  const abort = new AbortController();
  const kinds: string[] = [];
  let first = true;
  try {
    for await (const { observations } of observer.observe({}, { signal: abort.signal })) {
      kinds.push(...observations.map(({ nodeId, body }) => `${nodeId} ${body.case}`));
      if (first) await playground.crashNode({ nodeId: 3n });
      first = false;
      const end = observations.find(({ nodeId, body }) => {
        return nodeId === 3n && body.case === "healthChanged" && body.value.cause === "SIGKILL";
      });
      if (end !== undefined) abort.abort();
    }
  } catch (error) {
    expect(ConnectError.from(error).code).toBe(Code.Canceled);
  }
  // Ignore invariant violations, because the fake nodes report inconsistent states.
  const others = kinds.filter((kind) => kind !== "0 invariantViolated");
  expect(others.slice(0, 6)).toEqual([
    "0 speedChanged",
    "0 linksChanged",
    "1 healthChanged",
    "1 diskChanged",
    "1 clockChanged",
    "1 nodeView",
  ]);
});

test.each([
  ["Connect", createConnectTransport],
  ["gRPC-Web", createGrpcWebTransport],
])("an unknown service is unimplemented over %s", async (_name, createTransport) => {
  const transport = createTransport({ baseUrl: `http://127.0.0.1:${port}`, httpVersion: "1.1" });
  const health = createClient(HealthService, transport);
  await expect(health.check({})).rejects.toMatchObject({
    code: Code.Unimplemented,
    rawMessage: expect.stringContaining("a node's own port") as string,
  });
  await expect(health.watch({})[Symbol.asyncIterator]().next()).rejects.toMatchObject({
    code: Code.Unimplemented,
  });
});

test("an allowed origin is served, and any other is told to use --allow-origin", async () => {
  const gateway = await listenGateway(0, ["https://raft.example.com"]);
  onTestFinished(() => gateway.close());
  const authorization = `Bearer ${gateway.token?.text}`;
  const call = (origin: string) =>
    fetch(`http://localhost:${gateway.port}/`, {
      method: "POST",
      headers: { origin, authorization },
    });
  // The origin is accepted, but the status is 503 because the gateway has not started serving yet.
  expect((await call("https://raft.example.com")).status).toBe(503);
  const refusal = await call("https://other.example.com");
  expect(refusal.status).toBe(403);
  const message = decodeURIComponent(refusal.headers.get("grpc-message") ?? "");
  expect(message).toContain("start it with --allow-origin https://other.example.com");
  expect(await refusal.text()).toBe(`${message}\n`);
});

test("cross-origin requests are rejected for the web UI, RPCs and WebSockets", async () => {
  const json = { "content-type": "application/json" };
  const crash = "/raftarium.playground.v1.PlaygroundService/CrashNode";
  const own = `localhost:${port}`;
  const upgrade = { connection: "Upgrade", upgrade: "websocket" };
  expect(await httpRequest("/", { host: own })).toEqual({ status: 200, body: "this is it" });
  expect((await httpRequest("/", { host: own, ...upgrade })).status).toBe(200);
  for (const headers of [
    { host: `evil.example:${port}` },
    { host: own, origin: "http://evil.example" },
    { host: own, "sec-fetch-site": "cross-site" },
  ]) {
    expect((await httpRequest("/", headers)).status).toBe(403);
    expect((await httpRequest(crash, { ...headers, ...json }, '{"nodeId":"1"}')).status).toBe(403);
    expect((await httpRequest("/", { ...headers, ...upgrade })).status).toBe(403);
  }
  const { nodes } = await playground.getCluster({});
  expect(nodes.map((node) => node.health)).toEqual([
    Health.RUNNING,
    Health.RUNNING,
    Health.RUNNING,
  ]);
});

test("the gateway accepts RPCs as plain JSON, as sent by curl", async () => {
  const headers = { host: `localhost:${port}`, "content-type": "application/json" };
  const path = "/raftarium.playground.v1.PlaygroundService/GetCluster";
  const { status, body } = await httpRequest(path, headers, "{}");
  expect(status).toBe(200);
  expect(JSON.parse(body)).toMatchObject({
    nodes: [{ id: "1", health: "HEALTH_RUNNING" }, {}, {}],
  });
});

test("the gateway serves the client history as JSON lines and as HTML", async () => {
  const page = `http://127.0.0.1:${port}/history`;
  const lines = await (await fetch(`${page}.jsonl`)).text();
  expect(lines).toContain('"key":"refuse"');
  expect(await (await fetch(`${page}.html`)).text()).toContain("What clients asked");
});

test("replaying the recording yields the current cluster state", async () => {
  const statesOf = ({ nodes }: ClusterView) => nodes.map(({ health, role }) => `${health} ${role}`);
  // The fake nodes emit no further observations once they reach this state.
  const present = ["running leader", "running follower", "crashed follower"];
  await playground.crashNode({ nodeId: 3n });
  await vi.waitFor(() => expect(statesOf(stream.view())).toEqual(present), WAIT_OPTIONS);
  const { status, body } = await httpRequest("/recording.jsonl", {
    host: `localhost:${port}`,
  });
  expect(status).toBe(200);
  const fold = createFold();
  for (const line of body.trimEnd().split("\n")) fold.apply(JSON.parse(line) as Observation);
  expect(fold.snapshot()).toMatchObject({ speed: 0.5, lostCount: 0 });
  expect(statesOf(fold.snapshot())).toEqual(present);
});

test("a stream reports its position in the recording, and the earlier part can be fetched", async () => {
  const host = `localhost:${port}`;
  let startPosition: Place | undefined;
  const baseUrl = `http://127.0.0.1:${port}`;
  const transport = createGrpcWebTransport({ baseUrl, httpVersion: "1.1" });
  for await (const response of createClient(ObserverService, transport).observe({})) {
    startPosition = response.place;
    break;
  }
  const before = await httpRequest(`/recording.jsonl?until=${startPosition?.recordedCount}`, {
    host,
  });
  expect(before.status).toBe(200);
  expect(before.body.trimEnd().split("\n").length).toBeGreaterThan(10);
  for (const until of ["-1", "1.5", "", "soon", "999999999999"]) {
    // The cluster keeps running, so the count can grow between the request and the response.
    const earliest = stream.recordedCount();
    const { status, body } = await httpRequest(`/recording.jsonl?until=${until}`, { host });
    expect([until, status]).toEqual([until, 400]);
    const gateway = Number(/ up to (\d+),/u.exec(body)?.[1]);
    expect(gateway).toBeGreaterThanOrEqual(earliest);
    expect(gateway).toBeLessThanOrEqual(stream.recordedCount());
  }
});

test("twenty WebSocket subscribers each receive the whole stream", async () => {
  const path = "raftarium.observer.v1.ObserverService/Observe";
  const read = () => {
    const socket = new WebSocket(`ws://127.0.0.1:${port}/${path}`);
    socket.binaryType = "arraybuffer";
    const received: ObserveResponse[] = [];
    socket.addEventListener("message", ({ data }) => {
      received.push(fromBinary(ObserveResponseSchema, new Uint8Array(data as ArrayBuffer)));
    });
    return { socket, received };
  };
  const readers = Array.from({ length: 20 }, read);
  await vi.waitFor(() => {
    for (const { received } of readers)
      expect(received[0]?.place?.recordedCount).toBeGreaterThan(0n);
  }, WAIT_OPTIONS);
  await playground.setSpeed({ speed: 0.25 });
  await vi.waitFor(() => {
    for (const { received } of readers) {
      const configured = received.slice(1).flatMap(({ observations }) => observations);
      expect(configured.map(({ body }) => body.case)).toContain("speedChanged");
    }
  }, WAIT_OPTIONS);
  for (const { socket } of readers) socket.close();
  await playground.setSpeed({ speed: 0.5 });
});

test("--lease-reads and --prefer are written to the nodes' configuration files", () => {
  const features = cluster.processes().map(({ nodeId }) => {
    const text = readFileSync(join(started.directory, `node-${nodeId}.yaml`), "utf8");
    return [/leaseReads: (\w+)/.exec(text)?.[1], /priority: (\d)/.exec(text)?.[1]];
  });
  expect(features).toEqual([
    ["true", "0"],
    ["true", "1"],
    ["true", "0"],
  ]);
});

test("a port conflict is reported with the port and a remedy", async () => {
  await expect(listenGateway(port)).rejects.toThrow(
    `cannot listen on 127.0.0.1:${port} for the web UI: expected a free port, but another ` +
      "program listens there; choose another with --port",
  );
});

test("a start succeeds although the first calls to the nodes time out", async () => {
  vi.stubEnv("FAKE_NODE_LATE_CALLS", "4");
  onTestFinished(() => void vi.unstubAllEnvs());
  const slow = await startWithFakeNodes();
  onTestFinished(() => slow.close());
  expect(await slow.configured(3)).toMatchObject({ speed: 0.5 });
});
