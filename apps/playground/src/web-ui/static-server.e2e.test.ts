/** Tests the static file server of the web UI. */
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { createServer, request, type IncomingHttpHeaders, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { staticWebUi } from "./static-server.ts";

let directory = "";
let server: Server;
let port = 0;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "raftarium-page-"));
  mkdirSync(join(directory, "page/assets"), { recursive: true });
  writeFileSync(join(directory, "secret.txt"), "secret");
  writeFileSync(join(directory, "page/index.html"), "<title>Raftarium</title>");
  writeFileSync(join(directory, "page/assets/main-1a2b.js"), "export {};");
  const page = staticWebUi(join(directory, "page"));
  server = createServer((incoming, response) => page.handle(incoming, response));
  port = await listenOnLoopback(server);
});

afterAll(() => {
  server.close();
  server.closeAllConnections();
});

interface TestResponse {
  readonly status: number | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** Sends a request with node:http, because fetch would normalize the path. */
function send(path: string, options: { method?: string; headers?: Record<string, string> } = {}) {
  return new Promise<TestResponse>((resolve, reject) => {
    const sent = request({ host: "127.0.0.1", port, path, ...options }, (response) => {
      let body = "";
      response.on("data", (chunk: Buffer) => (body += chunk.toString()));
      response.on("end", () =>
        resolve({ status: response.statusCode, headers: response.headers, body }),
      );
    });
    sent.on("error", reject);
    sent.end();
  });
}

test("index.html is revalidated on each request and has a same-origin Content Security Policy", async () => {
  const { status, headers, body } = await send("/");
  expect(status).toBe(200);
  expect(body).toBe("<title>Raftarium</title>");
  expect(headers["content-type"]).toBe("text/html;charset=utf-8");
  expect(headers["cache-control"]).toBe("no-cache");
  expect(headers["content-security-policy"]).toMatch(
    /^default-src 'self';.*frame-ancestors 'none'/,
  );
  expect(headers["content-security-policy"]).not.toContain("unsafe");
  const again = await send("/", { headers: { "if-none-match": headers.etag ?? "" } });
  expect(again).toMatchObject({ status: 304, body: "" });
});

test("other sites may embed a recording or a simulation in an iframe, but never a real cluster", async () => {
  const framing = async (path: string) =>
    /frame-ancestors ([^;]+)/.exec(
      String((await send(path)).headers["content-security-policy"]),
    )?.[1];
  expect(await framing("/?recording=/talk.jsonl.gz&at=3")).toBe("*");
  expect(await framing("/?simulate")).toBe("*");
  expect(await framing("/?life=42")).toBe("*");
  expect(await framing("/?lesson=a-write")).toBe("*");
  expect(await framing("/?at=3&amp;simulate=42")).toBe("*");
  for (const path of [
    "/",
    "/?at=3",
    "/index.html?run=recording",
    "/recording",
    "/simulate?x",
    "/?lesson=a-write&real",
    "/?lesson=a-write&amp;real",
    // A browser parses this as one parameter named 'simulate?x'.
    "/?simulate?x",
    "/?x=?simulate",
    "/??recording=/talk.jsonl",
  ]) {
    expect([path, await framing(path)]).toEqual([path, "'none'"]);
  }
});

test("assets with a content hash are cached as immutable", async () => {
  const { headers } = await send("/assets/main-1a2b.js");
  expect(headers["content-type"]).toBe("text/javascript");
  expect(headers["cache-control"]).toContain("immutable");
});

test("a path without an extension serves index.html, and a missing file returns 404", async () => {
  expect((await send("/history?at=1")).body).toBe("<title>Raftarium</title>");
  expect((await send("/assets/old-9f.js")).status).toBe(404);
  expect((await send("/%E0%A4%A")).status).toBe(404);
});

test.each([
  "/../secret.txt",
  "/..%2fsecret.txt",
  "/%2e%2e/secret.txt",
  "/assets/..%2f..%2fsecret.txt",
])("path traversal cannot read files outside the build directory: %s", async (path) => {
  const { body } = await send(path);
  expect(body).not.toContain("secret");
});

test("an asset is compressed only for a client that accepts gzip", async () => {
  const script = Array.from({ length: 50_000 }, (_, index) => `f(${index});`).join("");
  writeFileSync(join(directory, "page/assets/large-3c4d.js"), script);
  const compressed = await fetch(`http://127.0.0.1:${port}/assets/large-3c4d.js`);
  expect(Object.fromEntries(compressed.headers)).toMatchObject({
    "content-encoding": "gzip",
    "content-type": "text/javascript",
    vary: "Accept-Encoding",
  });
  expect(await compressed.text()).toBe(script);
  expect((await send("/assets/large-3c4d.js")).body).toBe(script);
});

test("an invalid Range header is ignored", async () => {
  const response = await send("/", { headers: { range: "bytes=5-2" } });
  expect(response).toMatchObject({ status: 200, body: "<title>Raftarium</title>" });
});

test("the static server accepts only GET and HEAD", async () => {
  expect((await send("/", { method: "POST" })).status).toBe(405);
  expect(await send("/", { method: "HEAD" })).toMatchObject({ status: 200, body: "" });
});
