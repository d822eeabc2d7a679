/** Tests the gateway's access token. */
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { createServer } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { createAccessToken, withToken } from "./token.ts";

async function serve(): Promise<{ readonly base: string; readonly token: string }> {
  const token = createAccessToken();
  const server = createServer((request, response) => {
    if (token.exchange(request, response)) return;
    const refusal = token.check(request.headers);
    response.writeHead(refusal === null ? 200 : 401).end(refusal ?? "the page");
  });
  onTestFinished(() => void server.close());
  return { base: `http://127.0.0.1:${await listenOnLoopback(server)}`, token: token.text };
}

const get = (url: string, headers: Record<string, string> = {}): Promise<Response> =>
  fetch(url, { headers, redirect: "manual" });

test("the printed URL sets a cookie and redirects to the same URL without the token", async () => {
  const { base, token } = await serve();
  const opened = await get(`${base}/?token=${token}&recording=/recording.jsonl`);
  expect(opened.status).toBe(303);
  expect(opened.headers.get("location")).toBe("/?recording=%2Frecording.jsonl");
  expect(opened.headers.get("referrer-policy")).toBe("no-referrer");
  const [cookie = "", ...attributes] = opened.headers.get("set-cookie")?.split("; ") ?? [];
  expect(attributes).toEqual(["Path=/", "HttpOnly", "SameSite=Lax"]);
  expect((await get(base, { cookie: `other=1; ${cookie}` })).status).toBe(200);
});

test("a request with a missing or wrong token is rejected", async () => {
  const { base, token } = await serve();
  const other = createAccessToken().text;
  const refused = [
    await get(base),
    await get(`${base}/?token=${other}`),
    await get(`${base}/?token=${token.slice(0, -1)}`),
    await get(base, { authorization: `Bearer ${other}` }),
    await get(base, { cookie: `raftarium=${token}` }),
  ];
  expect(refused.map(({ status }) => status)).toEqual([401, 401, 401, 401, 401]);
  expect(await refused[0]?.text()).toContain("open the full URL that it printed");
  expect((await get(base, { authorization: `Bearer ${token}` })).status).toBe(200);
});

test("the token exchange never redirects to another host", async () => {
  const { base, token } = await serve();
  const opened = await get(`${base}//evil.example/?token=${token}`);
  expect(opened.headers.get("location")).toBe("/evil.example/");
});

test("withToken appends the token as a query parameter", () => {
  const token = createAccessToken();
  expect(withToken("http://localhost:7100", token)).toBe(
    `http://localhost:7100/?token=${token.text}`,
  );
});
