/** Tests the gateway's Host, Origin and Sec-Fetch-Site checks. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { originOf, checkOrigin } from "./origin-guard.ts";

beforeEach(() => void vi.stubEnv("CODESPACES", undefined));
afterEach(() => void vi.unstubAllEnvs());

test("a loopback Host with the gateway's port is allowed, with a matching Origin or none", () => {
  for (const host of ["localhost:7100", "127.0.0.1:7100", "[::1]:7100", "LOCALHOST:7100"]) {
    expect(checkOrigin({ host }, 7100)).toBeNull();
    expect(checkOrigin({ host, origin: `http://${host}` }, 7100)).toBeNull();
    expect(checkOrigin({ host, "sec-fetch-site": "same-origin" }, 7100)).toBeNull();
    expect(checkOrigin({ host, "sec-fetch-site": "none" }, 7100)).toBeNull();
  }
});

test("an unknown Host is rejected, which prevents DNS rebinding", () => {
  for (const host of ["evil.example:7100", "localhost:7101", "localhost", "127.0.0.1", ""]) {
    expect(checkOrigin({ host }, 7100)).toContain("expected the header Host to be one of");
  }
  expect(checkOrigin({}, 7100)).toContain("got ''");
});

test("a different Origin is rejected, even one on the same host", () => {
  const host = "localhost:7100";
  for (const origin of [
    "http://evil.example",
    "http://localhost:3000",
    "https://localhost:7100",
    "http://127.0.0.1:7100",
    "null",
  ]) {
    expect(checkOrigin({ host, origin }, 7100)).toContain(`got '${origin}'`);
  }
});

test("a cross-site request is rejected even without an Origin header", () => {
  const host = "localhost:7100";
  expect(checkOrigin({ host, "sec-fetch-site": "cross-site" }, 7100)).toContain("cross-site");
  expect(checkOrigin({ host, "sec-fetch-site": "same-site" }, 7100)).toContain("same-site");
});

test("a cross-site navigation is allowed, but no other cross-site request is", () => {
  const visit = {
    host: "localhost:7100",
    "sec-fetch-site": "cross-site",
    "sec-fetch-mode": "navigate",
  };
  expect(checkOrigin(visit, 7100)).toBeNull();
  expect(checkOrigin({ ...visit, host: "evil.example:7100" }, 7100)).toContain("the header Host");
  // A form submission is a navigation with an Origin header.
  expect(checkOrigin({ ...visit, origin: "null" }, 7100)).toContain("got 'null'");
  for (const mode of ["cors", "no-cors", "websocket"]) {
    expect(checkOrigin({ ...visit, "sec-fetch-mode": mode }, 7100)).toContain("cross-site");
  }
});

test("the Host and Origin headers may omit the default port 80", () => {
  expect(checkOrigin({ host: "localhost", origin: "http://localhost" }, 80)).toBeNull();
});

const NAMED = ["https://raft.example.com", "http://10.0.0.1:8080"];

test("an exposed gateway accepts any IP address as the Host, but no unknown host name", () => {
  for (const host of ["192.0.2.7:7100", "[2001:db8::7]:7100", "localhost:8080", "192.0.2.7"]) {
    expect(checkOrigin({ host, origin: `http://${host}` }, 7100, [], true)).toBeNull();
    expect(checkOrigin({ host }, 7100)).toContain("expected the header Host");
    expect(checkOrigin({ host, origin: "http://localhost:3000" }, 7100, [], true)).toContain(
      "Origin",
    );
  }
  for (const host of ["evil.example:7100", "192.0.2.7.evil.example:7100", ""]) {
    expect(checkOrigin({ host }, 7100, [], true)).toContain("expected the header Host");
  }
});

test("an allowed origin is accepted with its own Host or the gateway's, as a proxy may send either", () => {
  const origin = "https://raft.example.com";
  for (const host of ["localhost:7100", "raft.example.com", "raft.example.com:443"]) {
    expect(checkOrigin({ host, origin }, 7100, NAMED)).toBeNull();
    expect(checkOrigin({ host }, 7100, NAMED)).toBeNull();
  }
  const host = "10.0.0.1:8080";
  expect(checkOrigin({ host, origin: `http://${host}` }, 7100, NAMED)).toBeNull();
  expect(
    checkOrigin({ host: "localhost:7100", origin: "http://localhost:7100" }, 7100, NAMED),
  ).toBeNull();
});

test("an allowed origin must match in scheme, host and port, regardless of X-Forwarded-Host", () => {
  for (const origin of [
    "http://raft.example.com",
    "https://raft.example.com:8443",
    "https://other.raft.example.com",
    "https://raft.example.com.evil.example",
  ]) {
    const headers = { host: "localhost:7100", origin, "x-forwarded-host": "raft.example.com" };
    expect(checkOrigin(headers, 7100, NAMED)).toContain(`got '${origin}'`);
  }
  const headers = { host: "evil.example", "x-forwarded-host": "raft.example.com" };
  expect(checkOrigin(headers, 7100, NAMED)).toContain("got 'evil.example'");
});

test("an allowed host accepts every allowed origin, and no foreign one", () => {
  const host = "10.0.0.1:8080";
  expect(checkOrigin({ host, origin: NAMED[0] }, 7100, NAMED)).toBeNull();
  for (const origin of ["https://evil.example", "http://localhost:3000", `https://${host}`])
    expect(checkOrigin({ host, origin }, 7100, NAMED)).toContain(`got '${origin}'`);
});

test("https://localhost with the gateway's port is accepted only in a codespace", () => {
  const headers = { host: "localhost:7100", origin: "https://localhost:7100" };
  expect(checkOrigin(headers, 7100)).toContain("rejects cross-origin");
  vi.stubEnv("CODESPACES", "true");
  expect(checkOrigin(headers, 7100)).toBeNull();
  expect(checkOrigin({ ...headers, "sec-fetch-site": "cross-site" }, 7100)).toContain("cross-site");
  for (const origin of ["https://localhost:3000", "https://other-7100.app.github.dev"])
    expect(checkOrigin({ ...headers, origin }, 7100)).toContain(`got '${origin}'`);
});

test.each([
  ["a tunnel from another port", { host: "localhost:8000" }, "http://localhost:8000"],
  ["a proxy that rewrites both headers", { host: "localhost:7100" }, "https://localhost:7100"],
  ["a proxy that rewrites only Origin", { host: "ide.example" }, "http://localhost:7100"],
  [
    "a local TLS proxy",
    { host: "localhost:8443", "x-forwarded-proto": "https" },
    "https://localhost:8443",
  ],
  [
    "a proxy without TLS",
    { host: "ide.example", "upgrade-insecure-requests": "1" },
    "http://ide.example",
  ],
])("behind %s, the first advice makes the page work", (_, navigation, origin) => {
  const request = { ...navigation, origin };
  const rejection = checkOrigin(navigation, 7100) ?? checkOrigin(request, 7100);
  const advised = /--allow-origin (\S+)/.exec(rejection!)![1]!;
  expect(checkOrigin(navigation, 7100, [advised])).toBeNull();
  expect(checkOrigin(request, 7100, [advised])).toBeNull();
});

test("a command without --allow-origin advises a tunnel with the same port number", () => {
  const rejection = checkOrigin({ host: "localhost:8000" }, 7099, null);
  expect(rejection).toContain("ssh -L 7099:localhost:7099");
  expect(rejection).not.toContain("--allow-origin");
});

test("a rejection suggests --allow-origin only if the rejected value is a valid origin", () => {
  const host = "localhost:7100";
  expect(checkOrigin({ host, origin: "https://raft.example.com" }, 7100)).toContain(
    "--allow-origin https://raft.example.com ",
  );
  expect(checkOrigin({ host: "raft.example.com" }, 7100)).toContain(
    "--allow-origin https://raft.example.com ",
  );
  expect(checkOrigin({ host, origin: "null" }, 7100)).not.toContain("--allow-origin");
  expect(checkOrigin({ host: "" }, 7100)).not.toContain("--allow-origin");
});

test.each([
  ["https://Raft.Example.com/", "https://raft.example.com"],
  ["https://raft.example.com:443", "https://raft.example.com"],
  ["http://[::1]:80", "http://[::1]"],
  ["*", null],
  ["https://*", null],
  ["https://raft.example.com/page", null],
  ["https://me:secret@raft.example.com", null],
  ["ftp://raft.example.com", null],
  ["raft.example.com", null],
])("originOf normalizes %s to %s", (text, origin) => {
  expect(originOf(text)).toBe(origin);
});
