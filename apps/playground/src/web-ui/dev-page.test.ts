import { createServer, type IncomingHttpHeaders } from "node:http";
import { listen } from "@raftarium/grpc/testing/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { refuseForeign } from "./dev-page.ts";

const server = createServer((request, response) => {
  if (!refuseForeign(request, response)) response.end("Vite");
});

let port = 0;
beforeAll(async () => {
  port = await listen(server);
});
afterAll(() => void server.close());

async function ask(path: string, headers: IncomingHttpHeaders) {
  const response = await fetch(`http://127.0.0.1:${port}${path}`, {
    headers: headers as Record<string, string>,
  });
  return { status: response.status, refresh: response.headers.get("refresh") };
}

const EDITOR = "/__open-in-editor?file=src/main.tsx";

test("nothing of Vite's answers another site, frames and visits included", async () => {
  for (const site of ["cross-site", "same-site"]) {
    for (const path of [EDITOR, "/src/main.tsx", "/@fs/etc/hosts", "/@vite/client", "//"]) {
      const headers = { "sec-fetch-site": site, "sec-fetch-mode": "navigate" };
      expect(await ask(path, headers)).toEqual({ status: 403, refresh: null });
    }
  }
  expect((await ask("/src/main.tsx", { "sec-fetch-site": "same-origin" })).status).toBe(200);
  expect((await ask("/", { "sec-fetch-site": "none" })).status).toBe(200);
});

test("a link to the page goes on from here, as from our own page", async () => {
  const visit = { "sec-fetch-site": "cross-site", "sec-fetch-mode": "navigate" };
  expect(await ask("/?lesson=a-write", visit)).toEqual({
    status: 403,
    refresh: "0; url=/?lesson=a-write",
  });
});

test("the editor opens files for our own page only", async () => {
  for (const path of [EDITOR, "/__OPEN-in-editor/?file=x"]) {
    expect((await ask(path, {})).status).toBe(403);
    expect((await ask(path, { "sec-fetch-site": "none" })).status).toBe(403);
    expect((await ask(path, { "sec-fetch-site": "same-origin" })).status).toBe(200);
  }
});
