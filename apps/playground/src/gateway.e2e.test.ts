/** Tests the gateway's token check, TLS and keep-alive timeout. */
import { once } from "node:events";
import { mkdtempSync, readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createAuthority } from "@raftarium/certificates/testing";
import { CertificateFiles } from "@raftarium/grpc/tls";
import { expect, onTestFinished, test } from "vitest";
import { listenGateway, type WebUi } from "./gateway.ts";

/** Sends a WebSocket upgrade request and returns the response's status code. */
function upgrade(port: number, headers: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, "127.0.0.1");
    socket.on("error", reject).once("data", (data) => {
      socket.destroy();
      resolve(String(data).split(" ")[1] ?? "");
    });
    const upgradeHeaders = [`Host: localhost:${port}`, "Connection: Upgrade", "Upgrade: websocket"];
    socket.write(`GET /any HTTP/1.1\r\n${[...upgradeHeaders, ...headers].join("\r\n")}\r\n\r\n`);
  });
}

test("a gateway that listens beyond loopback requires the token for requests and WebSockets", async () => {
  const gateway = await listenGateway(0, [], "0.0.0.0");
  onTestFinished(() => gateway.close());
  const { port, token } = gateway;
  const authorization = `Bearer ${token?.text}`;
  const url = `http://127.0.0.1:${port}/`;
  expect((await fetch(url)).status).toBe(403);
  // The gateway is still starting, so it tells the browser to reload.
  const early = await fetch(url, { headers: { authorization } });
  expect([early.status, early.headers.get("refresh")]).toEqual([503, "1"]);
  expect(await upgrade(port, [])).toBe("403");
  expect(await upgrade(port, [`Authorization: ${authorization}`])).toBe("404");
});

test("a gateway accepts as many cookies of other local programs as a browser keeps", async () => {
  const gateway = await listenGateway(0, [], null);
  onTestFinished(() => gateway.close());
  const cookie = Array.from({ length: 180 }, (_, at) => `${at}=`.padEnd(4096, "x")).join("; ");
  const response = await fetch(`http://localhost:${gateway.port}/`, { headers: { cookie } });
  expect(await response.text()).toContain("The playground is starting");
  expect(await upgrade(gateway.port, [`Cookie: ${cookie}`])).toBe("404");
});

test("a gateway that is starting over serves the files of an open tab, and nothing else", async () => {
  const gateway = await listenGateway(0, [], null);
  onTestFinished(() => gateway.close());
  const webUi: WebUi = { handle: (_request, response) => void response.end(), async close() {} };
  const inert: object = new Proxy(() => {}, { get: () => inert });
  gateway.open(inert as never, webUi);
  gateway.suspend();
  const statusOf = async (path: string, init?: RequestInit) =>
    (await fetch(`http://localhost:${gateway.port}${path}`, init)).status;
  expect(await statusOf("/assets/walkthrough.js")).toBe(200);
  expect(await statusOf("/", { headers: { accept: "text/html" } })).toBe(503);
  expect(await statusOf("/any.Service/Call", { method: "POST" })).toBe(503);
});

test("a gateway with a certificate serves HTTPS and accepts only its https origin", async () => {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-gateway-"));
  const authority = createAuthority(directory);
  const certificate = new CertificateFiles(authority.node("page"));
  const ca = readFileSync(authority.file);
  const gateway = await listenGateway(0, [], null, certificate);
  onTestFinished(() => gateway.close());
  const own = `https://localhost:${gateway.port}`;
  const statusFor = async (origin: string): Promise<unknown> => {
    const [response] = await once(get(own, { ca, headers: { origin } }), "response");
    return (response as IncomingMessage).resume().statusCode;
  };
  expect(await statusFor(own)).toBe(503);
  expect(await statusFor(own.replace("https", "http"))).toBe(403);
});

test.each([
  ["an allowed origin", ["https://raft.example.com"], false],
  ["credentials", [], true],
])("a gateway on loopback with %s requires the token", async (_name, origins, holdsCredentials) => {
  const gateway = await listenGateway(0, origins, null, null, holdsCredentials);
  onTestFinished(() => gateway.close());
  const url = `http://127.0.0.1:${gateway.port}/`;
  expect((await fetch(url)).status).toBe(403);
  expect(await upgrade(gateway.port, [])).toBe("403");
  expect(
    (await fetch(url, { headers: { authorization: `Bearer ${gateway.token?.text}` } })).status,
  ).toBe(503);
});

test("a gateway on loopback requires no token", async () => {
  const gateway = await listenGateway(0);
  onTestFinished(() => gateway.close());
  expect(gateway.token).toBeNull();
  expect((await fetch(`http://127.0.0.1:${gateway.port}/`)).status).toBe(503);
});

test("the gateway's keep-alive timeout is over a minute, so clients and proxies close first", async () => {
  const gateway = await listenGateway(0);
  onTestFinished(() => gateway.close());
  const { headers } = await fetch(`http://127.0.0.1:${gateway.port}/`);
  const [, seconds] = /^timeout=(\d+)$/.exec(headers.get("keep-alive") ?? "") ?? [];
  expect(Number(seconds)).toBeGreaterThan(60);
});
