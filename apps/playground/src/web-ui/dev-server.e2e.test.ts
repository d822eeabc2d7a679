/** Tests the cross-site protection of the development server. */
import { createServer, type IncomingHttpHeaders } from "node:http";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { rejectCrossSite } from "./dev-server.ts";

const server = createServer((request, response) => {
  if (!rejectCrossSite(request, response)) response.end("Vite");
});

let port = 0;
beforeAll(async () => {
  port = await listenOnLoopback(server);
});
afterAll(() => void server.close());

async function get(path: string, headers: IncomingHttpHeaders) {
  const response = await fetch(`http://127.0.0.1:${port}${path}`, {
    headers: headers as Record<string, string>,
  });
  return { status: response.status, refresh: response.headers.get("refresh") };
}

const EDITOR = "/__open-in-editor?file=src/main.tsx";

test("the development server rejects all cross-site requests, including navigations", async () => {
  for (const site of ["cross-site", "same-site"]) {
    for (const path of [EDITOR, "/src/main.tsx", "/@fs/etc/hosts", "/@vite/client", "//"]) {
      const headers = { "sec-fetch-site": site, "sec-fetch-mode": "navigate" };
      expect(await get(path, headers)).toEqual({ status: 403, refresh: null });
    }
  }
  expect((await get("/src/main.tsx", { "sec-fetch-site": "same-origin" })).status).toBe(200);
  expect((await get("/", { "sec-fetch-site": "none" })).status).toBe(200);
});

test("a cross-site navigation to the web UI gets a 403 response that tells the browser to reload the URL", async () => {
  const visit = { "sec-fetch-site": "cross-site", "sec-fetch-mode": "navigate" };
  expect(await get("/?lesson=a-write", visit)).toEqual({
    status: 403,
    refresh: "0; url=/?lesson=a-write",
  });
});

test("the open-in-editor endpoint accepts only same-origin requests", async () => {
  for (const path of [EDITOR, "/__OPEN-in-editor/?file=x"]) {
    expect((await get(path, {})).status).toBe(403);
    expect((await get(path, { "sec-fetch-site": "none" })).status).toBe(403);
    expect((await get(path, { "sec-fetch-site": "same-origin" })).status).toBe(200);
  }
});
