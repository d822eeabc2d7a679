/** Tests the HTTP API. The tests in test/e2e/parity compare its responses with etcd's. */
import { bindGrpcServer, listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, request as send } from "node:http";
import { connect as connectHttp2, constants } from "node:http2";
import { connect, createServer as createTcpServer } from "node:net";
import { Server } from "@grpc/grpc-js";
import { bytesOf, encodePut } from "@raftarium/kv";
import { expect, onTestFinished, test, vi } from "vitest";
import { parseAllDocuments } from "yaml";
import { serveScriptedNode } from "../testing/scripted-node.ts";
import { Gateway } from "./gateway.ts";
import { HttpConnections, serveHttp2Requests } from "./connections.ts";
import type { ServerHost } from "../services/host.ts";

/** A response's status, and as much of its body as was read. */
type HttpResult = readonly [status: number, text: string];

async function serve(
  overrides: Partial<ServerHost> = {},
  listener: "handle" | "handleMonitoring" = "handle",
) {
  const node = await serveScriptedNode(1, overrides);
  const host = { diskFull: () => false, requestTimeoutMs: () => 50, ...overrides };
  const { jsonCalls: calls } = node.services;
  const isOwnName = (name: string): boolean => name === "node-1.example";
  const metrics = () => Promise.reject(new Error("metrics are not available in this test"));
  const gateway = new Gateway({ calls, host, node: node.api, metrics, isOwnName });
  const server = createServer(gateway[listener]);
  const port = await listenOnLoopback(server);
  onTestFinished(async () => {
    server.closeAllConnections();
    server.close();
    await node[Symbol.asyncDispose]();
  });
  /** Sends a request, and reads the response until it ends or has `lines` lines. */
  const request = (
    path: string,
    body?: string,
    headers = {},
    lines = Infinity,
  ): Promise<HttpResult> =>
    new Promise((resolve, reject) => {
      const method = body === undefined ? "GET" : "POST";
      const outgoing = send({ host: "127.0.0.1", port, path, method, headers }, (response) => {
        let text = "";
        const done = (): void => resolve([response.statusCode ?? 0, text]);
        response.on("end", done).on("data", (chunk: Buffer) => {
          text += chunk.toString();
          if (text.split("\n").length <= lines) return;
          done();
          outgoing.destroy();
        });
      });
      outgoing.on("error", reject).end(body);
    });
  return { node, port, request, gateway };
}

test.each([
  ["declared", {}],
  ["chunked", { "transfer-encoding": "chunked" }],
])(
  "a large body of %s length is read only when the request budget allows it",
  async (_name, headers) => {
    const backpressureLimits = {
      unsentBytesPerClientMax: 2 ** 20,
      unsentBytesMax: 2 ** 22,
      inflightRequestBytesMax: 100_000,
    };
    const { node, request } = await serve({ backpressureLimits });
    const { budget } = node.services.jsonCalls;
    const other = { receivedBytes: 100_000, resume() {}, reject() {}, abort() {} };
    const held = budget.reserve("another client", 100_000, other) as never;
    const reserve = vi.spyOn(budget, "reserve");
    const large = request(
      "/v3/kv/put",
      JSON.stringify({ key: "YQ==", value: "A".repeat(400_000) }),
      headers,
    );
    await expect.poll(() => reserve.mock.results[0]?.value).toMatchObject({ state: "waiting" });
    const [, small] = await request("/v3/kv/range", '{"key":"YQ=="}');
    expect(small).not.toContain("kvs");
    budget.release(held);
    expect((await large)[0]).toBe(200);
    await expect.poll(() => reserve.mock.results[0]?.value).toMatchObject({ state: "released" });
  },
);

test("pipelined requests release their memory when the client disconnects before their turn", async () => {
  const { node, gateway } = await serve();
  const connections = new HttpConnections(gateway.handle);
  const server = createTcpServer((accepted) => connections.accept(accepted));
  onTestFinished(() => void server.close());
  const reserve = vi.spyOn(node.services.jsonCalls.budget, "reserve");
  const states = () => reserve.mock.results.map(({ value }) => (value as { state: string }).state);
  const socket = connect(await listenOnLoopback(server), "127.0.0.1").resume();
  const body = JSON.stringify({ create_request: { key: "A".repeat(2000) } });
  const head = `POST /v3/watch HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-length: ${body.length}`;
  socket.write(`${head}\r\n\r\n${body}`.repeat(3));
  await expect.poll(states).toEqual(["admitted", "admitted", "admitted"]);
  socket.destroy();
  await expect.poll(states).toEqual(["released", "released", "released"]);
});

test("JSON requests keep 64-bit lease ids exact, and one body can carry several stream messages", async () => {
  const { request } = await serve();
  const id = "9223372036854775807";
  const [status, granted] = await request("/v3/lease/grant", `{"ID": ${id}, "TTL": "60"}`);
  expect([status, JSON.parse(granted)]).toMatchObject([200, { ID: id, TTL: "60" }]);
  const two = `{"ID": "${id}"}{"ID": 5, "no": "{\\"}"}`;
  const [, renewed] = await request("/v3/lease/keepalive", two);
  const responses = renewed.trim().split("\n");
  expect(responses.map((line) => (JSON.parse(line) as { result: object }).result)).toMatchObject([
    { ID: id, TTL: "60" },
    { ID: "5" },
  ]);
});

test("a JSON watch delivers events immediately and stays open after the request body ends", async () => {
  const { request } = await serve();
  const watch = request("/v3/watch", '{"create_request": {"key": "YQ=="}}', {}, 2);
  // The watch may be created after the first put, so keep writing until it sees an event.
  const over = watch.then(() => true);
  const put = () => request("/v3/kv/put", '{"key": "YQ==", "value": "Yg=="}').then(() => false);
  while (!(await Promise.race([over, put()])));
  const [created, event] = (await watch)[1].split("\n").map((line) => JSON.parse(line || "null"));
  expect(created).toMatchObject({ result: { created: true } });
  expect(event).toMatchObject({ result: { events: [{ kv: { key: "YQ==", value: "Yg==" } }] } });
});

test("each message of a JSON stream is one HTTP chunk, regardless of its size", async () => {
  const { port, request } = await serve();
  const value = "A".repeat(400_000);
  expect((await request("/v3beta/kv/put", `{"key": "YQ==", "value": "${value}"}`))[0]).toBe(200);
  const body = '{"create_request": {"key": "YQ==", "start_revision": 2}}';
  const socket = connect(port, "127.0.0.1");
  onTestFinished(() => void socket.destroy());
  const length = `content-length: ${body.length}`;
  socket.write(`POST /v3/watch HTTP/1.1\r\nhost: 127.0.0.1\r\n${length}\r\n\r\n${body}`);
  let text = "";
  for await (const chunk of socket) {
    text += String(chunk);
    if (text.endsWith("}\n\r\n") && text.includes('"events"')) break;
  }
  const chunks = text.slice(text.indexOf("\r\n\r\n") + 4).split("\r\n");
  const [, created, , event, ...rest] = chunks;
  expect(JSON.parse(created!)).toMatchObject({ result: { created: true } });
  expect(JSON.parse(event!)).toMatchObject({ result: { events: [{ kv: { value } }] } });
  expect(rest).toEqual([""]);
});

const PUT = ["/v3/kv/put", '{"key": "YQ=="}'] as const;
const OWN_HOSTS = ["127.0.0.1:1", "[::1]:1", "LocalHost", "node-1.example:7101"];

test("a request with an Origin header is rejected for every host", async () => {
  const { request } = await serve();
  for (const host of [...OWN_HOSTS, "page.example:7101"]) {
    for (const origin of [`http://${host}`, "null"]) {
      const [status, text] = await request(...PUT, { host, origin });
      expect([status, text]).toEqual([403, expect.stringContaining("expected no header Origin")]);
    }
  }
});

test.each([
  ["curl", { "user-agent": "curl/8.14.1", accept: "*/*" }],
  ["Node.js's fetch", { "user-agent": "node", "accept-language": "*", "sec-fetch-mode": "cors" }],
  ["PowerShell", { "user-agent": "Mozilla/5.0 (Windows NT 10.0; en-US) PowerShell/7.4.0" }],
])("%s is served under a service name or a proxy's upstream name", async (_client, headers) => {
  const { request } = await serve();
  for (const host of [...OWN_HOSTS, "etcd:2379", "raftarium-client:7101", "upstream"]) {
    expect((await request(...PUT, { ...headers, host }))[0]).toBe(200);
    expect((await request("/version", undefined, { ...headers, host }))[0]).toBe(200);
  }
});

test.each([
  ["its User-Agent", { "user-agent": "Mozilla/5.0 (X11; Linux) Gecko/20100101 Firefox/140.0" }],
  ["Sec-Fetch-Site", { "sec-fetch-site": "same-origin", "sec-fetch-mode": "cors" }],
  [
    "Accept-Language, although the page replaced it",
    { "user-agent": "node", "accept-language": "" },
  ],
])("a browser is recognized by %s, and rejected after DNS rebinding", async (_sign, headers) => {
  const { request } = await serve();
  const get = (host: string): Promise<HttpResult> =>
    request("/version", undefined, { ...headers, host });
  expect(await get("page.example:7101")).toEqual([
    403,
    expect.stringContaining("advertiseClientUrls"),
  ]);
  for (const host of OWN_HOSTS) expect((await get(host))[0]).toBe(200);
});

test("the metrics port serves the health checks, and rejects API calls and web pages", async () => {
  const { node, request } = await serve({}, "handleMonitoring");
  const statuses = (...paths: string[]): Promise<number[]> =>
    Promise.all(paths.map(async (path) => (await request(path))[0]));
  expect(await statuses("/health", "/livez", "/readyz?verbose")).toEqual([200, 200, 200]);
  expect((await request(...PUT))[0]).toBe(404);
  expect((await request("/health", undefined, { origin: "http://page.example" }))[0]).toBe(403);
  node.leaderId = null;
  expect(await statuses("/health", "/livez", "/readyz")).toEqual([503, 200, 503]);
});

test("/health, /livez and /readyz respond in etcd's format", async () => {
  const { node, request } = await serve();
  expect(await request("/health")).toEqual([200, '{"health":"true","reason":""}']);
  expect(await request("/readyz")).toEqual([200, "ok\n"]);
  node.leaderId = null;
  expect(await request("/health")).toEqual([503, '{"health":"false","reason":"RAFT NO LEADER"}']);
  expect((await request("/health?serializable=true"))[0]).toBe(200);
  const [status, text] = await request("/readyz?exclude=non_learner");
  expect([status, text.split("\n")]).toEqual([
    503,
    [
      "[+]data_corruption ok",
      "[+]serializable_read ok",
      "[-]linearizable_read failed: etcdserver: no leader",
      "",
    ],
  ]);
  expect(await request("/livez/serializable_read?verbose")).toEqual([
    200,
    "[+]serializable_read ok\nok\n",
  ]);
  expect((await request("/livez/other"))[0]).toBe(404);
});

test("the Kubernetes manifest's readiness probe needs a leader, and its bootstrap needs no ready pod", async () => {
  const file = new URL("../../../../container/kubernetes.yaml", import.meta.url);
  const objects = parseAllDocuments(readFileSync(file, "utf8"));
  const set = objects.find((object) => object.get("kind") === "StatefulSet")!;
  const peerService = objects.find((object) => object.getIn(["spec", "clusterIP"]) === "None")!;
  const container = ["spec", "template", "spec", "containers", 0];
  expect(set.getIn(["spec", "podManagementPolicy"])).toBe("Parallel");
  expect(peerService.getIn(["spec", "publishNotReadyAddresses"])).toBe(true);
  const { node, request } = await serve();
  const probe = async (name: string): Promise<unknown> =>
    (await request(String(set.getIn([...container, name, "httpGet", "path"]))))[0];
  const probes = ["startupProbe", "livenessProbe", "readinessProbe"];
  expect(await Promise.all(probes.map(probe))).toEqual([200, 200, 200]);
  node.leaderId = null;
  expect(await Promise.all(probes.map(probe))).toEqual([200, 200, 503]);
});

test("an unknown path gets 404 for any method, and only /metrics is served for other methods than GET", async () => {
  const { port } = await serve();
  const paths = ["/v3alpha/kv/range", "/livez/other", "/version", "/health", "/readyz", "/metrics"];
  for (const method of ["HEAD", "POST"]) {
    const responses = paths.map((path) => fetch(`http://127.0.0.1:${port}${path}`, { method }));
    const statuses = (await Promise.all(responses)).map(({ status }) => status);
    // The status 500 comes from this test's metrics.
    expect(statuses).toEqual([404, 404, 405, 405, 405, 500]);
  }
});

test("JSON escapes do not count toward the size limit of a value", async () => {
  const { request } = await serve();
  const put = (quartet: string, bytes: number) =>
    request("/v3/kv/put", `{"key":"YQ==","value":"${quartet.repeat(bytes / 3)}"}`);
  // PHP escapes each `/`, and .NET each `+`.
  for (const quartet of [String.raw`\/\/\/\/`, String.raw`AAA\u002B`]) {
    expect((await put(quartet, 1_500_000))[0]).toBe(200);
    expect(await put(quartet, 2_400_000)).toEqual([400, expect.stringContaining("too large")]);
  }
});

test("a malformed path gets status 404, and a failing endpoint gets 500", async () => {
  const { request } = await serve();
  for (const path of ["//", "//[", "/%"]) expect((await request(path))[0]).toBe(404);
  expect((await request("/metrics"))[0]).toBe(500);
});

/** Connects to the gateway over HTTP/2, behind a gRPC server that has no services. */
async function serveHttp2() {
  const { gateway, node } = await serve();
  const server = new Server({ "grpc.enable_channelz": 0 });
  const handle = vi.fn(gateway.handle);
  serveHttp2Requests(server, handle);
  const session = connectHttp2(`http://${await bindGrpcServer(server)}`);
  onTestFinished(() => {
    session.destroy();
    server.forceShutdown();
  });
  const post = (path: string, headers = {}) =>
    session.request({ ":method": "POST", ":path": path, ...headers });
  const request = async (path: string, body: string, headers = {}): Promise<HttpResult> => {
    const stream = post(path, headers).end(body);
    const [response] = (await once(stream, "response")) as [{ ":status": number }];
    return [response[":status"], (await stream.toArray()).join("")];
  };
  return { node, handle, session, post, request };
}

test("one HTTP/2 connection carries JSON calls, JSON streams and gRPC calls", async () => {
  const { post, request } = await serveHttp2();
  expect((await request("/v3/kv/put", '{"key": "YQ==", "value": "Yg=="}'))[0]).toBe(200);
  const watch = post("/v3/watch").end('{"create_request": {"key": "YQ==", "start_revision": 2}}');
  let events = "";
  watch.on("data", (chunk: Buffer) => (events += chunk.toString()));
  await expect.poll(() => events).toContain('"value":"Yg=="');
  watch.close(constants.NGHTTP2_CANCEL);
  const call = post("/no.Such/Method", { "content-type": "application/grpc" }).end();
  expect((await once(call, "response"))[0]).toMatchObject({ "grpc-status": "12" });
  expect((await request(...PUT, { origin: "https://page.example" }))[0]).toBe(403);
  expect(
    (await request(...PUT, { ":authority": "page.example", "sec-fetch-site": "same-origin" }))[0],
  ).toBe(403);
});

test.each([
  ["/v3/kv/range", '{"key": "YQ==", "range_end": "Yg=="}'],
  ["/v3/maintenance/snapshot", "{}"],
])("the text of %s is produced only as the client reads it", async (path, body) => {
  const { node, handle, session, post } = await serveHttp2();
  const value = new Uint8Array(2 ** 19);
  for (let at = 0; at < 8; at += 1) node.machine.apply(encodePut(bytesOf(`a${at}`), value), 1);
  const unread = post(path).end(body);
  await once(unread, "response");
  for (let turn = 0; turn < 100; turn += 1) await new Promise((resolve) => session.ping(resolve));
  expect(handle.mock.lastCall![1].writableLength).toBeLessThan(6 * value.length);
  expect(Buffer.concat(await unread.toArray()).length).toBeGreaterThan(8 * value.length);
});

test("an HTTP/2 request that is canceled before its end is not executed", async () => {
  const { request, session } = await serveHttp2();
  const cancel = new AbortController();
  const put = session.request(
    { ":method": "POST", ":path": "/v3/kv/put" },
    { signal: cancel.signal },
  );
  put.on("error", () => undefined).write('{"key": "Yw=="}');
  // A round trip on the same connection ensures that the server has received the partial request.
  await request(...PUT);
  cancel.abort();
  await request(...PUT);
  expect(await request("/v3/kv/range", '{"key": "Yw=="}')).toEqual([
    200,
    expect.not.stringContaining("kvs"),
  ]);
});
