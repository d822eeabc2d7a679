import { listen } from "@raftarium/grpc/testing/servers";
import { createServer } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { createToken, withToken } from "./token.ts";

async function serve(): Promise<{ readonly base: string; readonly token: string }> {
  const token = createToken();
  const server = createServer((request, response) => {
    if (token.exchange(request, response)) return;
    const refusal = token.refusal(request.headers);
    response.writeHead(refusal === null ? 200 : 401).end(refusal ?? "the page");
  });
  onTestFinished(() => void server.close());
  return { base: `http://127.0.0.1:${await listen(server)}`, token: token.text };
}

const ask = (url: string, headers: Record<string, string> = {}): Promise<Response> =>
  fetch(url, { headers, redirect: "manual" });

test("the printed address gives a cookie, and leads to the same place without the token", async () => {
  const { base, token } = await serve();
  const opened = await ask(`${base}/?token=${token}&recording=/recording.jsonl`);
  expect(opened.status).toBe(303);
  expect(opened.headers.get("location")).toBe("/?recording=%2Frecording.jsonl");
  expect(opened.headers.get("referrer-policy")).toBe("no-referrer");
  const [cookie = "", ...attributes] = opened.headers.get("set-cookie")?.split("; ") ?? [];
  expect(attributes).toEqual(["Path=/", "HttpOnly", "SameSite=Lax"]);
  expect((await ask(base, { cookie: `other=1; ${cookie}` })).status).toBe(200);
});

test("without it nothing is answered, and neither with another one", async () => {
  const { base, token } = await serve();
  const other = createToken().text;
  const refused = [
    await ask(base),
    await ask(`${base}/?token=${other}`),
    await ask(`${base}/?token=${token.slice(0, -1)}`),
    await ask(base, { authorization: `Bearer ${other}` }),
    await ask(base, { cookie: `raftarium=${token}` }),
  ];
  expect(refused.map(({ status }) => status)).toEqual([401, 401, 401, 401, 401]);
  expect(await refused[0]?.text()).toContain("open the address that it printed");
  expect((await ask(base, { authorization: `Bearer ${token}` })).status).toBe(200);
});

test("no address leads to another host", async () => {
  const { base, token } = await serve();
  const opened = await ask(`${base}//evil.example/?token=${token}`);
  expect(opened.headers.get("location")).toBe("/evil.example/");
});

test("the address to print", () => {
  const token = createToken();
  expect(withToken("http://localhost:7100", token)).toBe(
    `http://localhost:7100/?token=${token.text}`,
  );
});
