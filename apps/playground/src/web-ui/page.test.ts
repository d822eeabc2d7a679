import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { createServer, request, type IncomingHttpHeaders, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { listen } from "@raftarium/grpc/testing/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { staticPage } from "./page.ts";

let directory = "";
let server: Server;
let port = 0;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "raftarium-page-"));
  mkdirSync(join(directory, "page/assets"), { recursive: true });
  writeFileSync(join(directory, "secret.txt"), "secret");
  writeFileSync(join(directory, "page/index.html"), "<title>Raftarium</title>");
  writeFileSync(join(directory, "page/assets/main-1a2b.js"), "export {};");
  const page = staticPage(join(directory, "page"));
  server = createServer((incoming, response) => page.handle(incoming, response));
  port = await listen(server);
});

afterAll(() => {
  server.close();
  server.closeAllConnections();
});

interface Answer {
  readonly status: number | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** Not fetch, which would tidy the path up first. */
function ask(path: string, options: { method?: string; headers?: Record<string, string> } = {}) {
  return new Promise<Answer>((resolve, reject) => {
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

test("the page is asked for again each time, and allows itself nothing foreign", async () => {
  const { status, headers, body } = await ask("/");
  expect(status).toBe(200);
  expect(body).toBe("<title>Raftarium</title>");
  expect(headers["content-type"]).toBe("text/html;charset=utf-8");
  expect(headers["cache-control"]).toBe("no-cache");
  expect(headers["content-security-policy"]).toMatch(
    /^default-src 'self';.*frame-ancestors 'none'/,
  );
  expect(headers["content-security-policy"]).not.toContain("unsafe");
  const again = await ask("/", { headers: { "if-none-match": headers.etag ?? "" } });
  expect(again).toMatchObject({ status: 304, body: "" });
});

test("other pages may frame a recording or a simulation, and never a real cluster", async () => {
  const framing = async (path: string) =>
    /frame-ancestors ([^;]+)/.exec(
      String((await ask(path)).headers["content-security-policy"]),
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
    // To a browser this is one parameter, named 'simulate?x'.
    "/?simulate?x",
    "/?x=?simulate",
    "/??recording=/talk.jsonl",
  ]) {
    expect([path, await framing(path)]).toEqual([path, "'none'"]);
  }
});

test("what is named after its contents is kept for ever", async () => {
  const { headers } = await ask("/assets/main-1a2b.js");
  expect(headers["content-type"]).toBe("text/javascript");
  expect(headers["cache-control"]).toContain("immutable");
});

test("a path of the page's own is the page; a file that isn't there is missing", async () => {
  expect((await ask("/history?at=1")).body).toBe("<title>Raftarium</title>");
  expect((await ask("/assets/old-9f.js")).status).toBe(404);
  expect((await ask("/%E0%A4%A")).status).toBe(404);
});

test.each([
  "/../secret.txt",
  "/..%2fsecret.txt",
  "/%2e%2e/secret.txt",
  "/assets/..%2f..%2fsecret.txt",
])("nothing outside is served: %s", async (path) => {
  const { body } = await ask(path);
  expect(body).not.toContain("secret");
});

test("who can unpack it gets what was packed", async () => {
  writeFileSync(join(directory, "page/assets/main-1a2b.js.gz"), gzipSync("export {};"));
  const packed = await ask("/assets/main-1a2b.js", { headers: { "accept-encoding": "gzip" } });
  expect(packed.headers).toMatchObject({
    "content-encoding": "gzip",
    "content-type": "text/javascript",
    vary: "Accept-Encoding",
  });
  expect((await ask("/assets/main-1a2b.js")).body).toBe("export {};");
});

test("a range that makes no sense harms nobody", async () => {
  const answer = await ask("/", { headers: { range: "bytes=5-2" } });
  expect(answer).toMatchObject({ status: 200, body: "<title>Raftarium</title>" });
});

test("only GET and HEAD", async () => {
  expect((await ask("/", { method: "POST" })).status).toBe(405);
  expect(await ask("/", { method: "HEAD" })).toMatchObject({ status: 200, body: "" });
});
