import { expect, test } from "vitest";
import { originOf, refusal } from "./origin-guard.ts";

test("our own names on our own port pass, with our own origin or none", () => {
  for (const host of ["localhost:7100", "127.0.0.1:7100", "[::1]:7100", "LOCALHOST:7100"]) {
    expect(refusal({ host }, 7100)).toBeNull();
    expect(refusal({ host, origin: `http://${host}` }, 7100)).toBeNull();
    expect(refusal({ host, "sec-fetch-site": "same-origin" }, 7100)).toBeNull();
    expect(refusal({ host, "sec-fetch-site": "none" }, 7100)).toBeNull();
  }
});

test("another host is refused: a name that was made to point at this machine", () => {
  for (const host of ["evil.example:7100", "localhost:7101", "localhost", "127.0.0.1", ""]) {
    expect(refusal({ host }, 7100)).toContain("expected the header Host to be one of");
  }
  expect(refusal({}, 7100)).toContain("got ''");
});

test("another origin is refused, be it of this machine", () => {
  const host = "localhost:7100";
  for (const origin of [
    "http://evil.example",
    "http://localhost:3000",
    "https://localhost:7100",
    "http://127.0.0.1:7100",
    "null",
  ]) {
    expect(refusal({ host, origin }, 7100)).toContain(`got '${origin}'`);
  }
});

test("what a browser calls another site's request is refused, even without an origin", () => {
  const host = "localhost:7100";
  expect(refusal({ host, "sec-fetch-site": "cross-site" }, 7100)).toContain("cross-site");
  expect(refusal({ host, "sec-fetch-site": "same-site" }, 7100)).toContain("same-site");
});

test("a link on another site may lead here, but nothing else of that site", () => {
  const visit = {
    host: "localhost:7100",
    "sec-fetch-site": "cross-site",
    "sec-fetch-mode": "navigate",
  };
  expect(refusal(visit, 7100)).toBeNull();
  expect(refusal({ ...visit, host: "evil.example:7100" }, 7100)).toContain("the header Host");
  // A form that is sent.
  expect(refusal({ ...visit, origin: "null" }, 7100)).toContain("got 'null'");
  for (const mode of ["cors", "no-cors", "websocket"]) {
    expect(refusal({ ...visit, "sec-fetch-mode": mode }, 7100)).toContain("cross-site");
  }
});

test("the port of plain http may be left out, as browsers do", () => {
  expect(refusal({ host: "localhost", origin: "http://localhost" }, 80)).toBeNull();
});

const NAMED = ["https://raft.example.com", "http://10.0.0.1:8080"];

test("a port that other machines reach answers by any address, and still by no name", () => {
  for (const host of ["192.0.2.7:7100", "[2001:db8::7]:7100", "localhost:8080", "192.0.2.7"]) {
    expect(refusal({ host, origin: `http://${host}` }, 7100, [], true)).toBeNull();
    expect(refusal({ host }, 7100)).toContain("expected the header Host");
    expect(refusal({ host, origin: "http://localhost:3000" }, 7100, [], true)).toContain("Origin");
  }
  for (const host of ["evil.example:7100", "192.0.2.7.evil.example:7100", ""]) {
    expect(refusal({ host }, 7100, [], true)).toContain("expected the header Host");
  }
});

test("an origin that was named passes, with its own Host or the one that a proxy puts there", () => {
  const origin = "https://raft.example.com";
  for (const host of ["localhost:7100", "raft.example.com", "raft.example.com:443"]) {
    expect(refusal({ host, origin }, 7100, NAMED)).toBeNull();
    expect(refusal({ host }, 7100, NAMED)).toBeNull();
  }
  const host = "10.0.0.1:8080";
  expect(refusal({ host, origin: `http://${host}` }, 7100, NAMED)).toBeNull();
  expect(
    refusal({ host: "localhost:7100", origin: "http://localhost:7100" }, 7100, NAMED),
  ).toBeNull();
});

test("only exactly that origin does: no other scheme, port or name, whatever a proxy says", () => {
  for (const origin of [
    "http://raft.example.com",
    "https://raft.example.com:8443",
    "https://other.raft.example.com",
    "https://raft.example.com.evil.example",
  ]) {
    const headers = { host: "localhost:7100", origin, "x-forwarded-host": "raft.example.com" };
    expect(refusal(headers, 7100, NAMED)).toContain(`got '${origin}'`);
  }
  const headers = { host: "evil.example", "x-forwarded-host": "raft.example.com" };
  expect(refusal(headers, 7100, NAMED)).toContain("got 'evil.example'");
  expect(refusal({ host: "10.0.0.1:8080", origin: NAMED[0] }, 7100, NAMED)).toContain("got");
});

test("who is refused reads how to allow it, if it is an address at all", () => {
  const host = "localhost:7100";
  expect(refusal({ host, origin: "https://raft.example.com" }, 7100)).toContain(
    "--allow-origin https://raft.example.com ",
  );
  expect(refusal({ host: "raft.example.com" }, 7100)).toContain(
    "--allow-origin https://raft.example.com ",
  );
  expect(refusal({ host, origin: "null" }, 7100)).not.toContain("--allow-origin");
  expect(refusal({ host: "" }, 7100)).not.toContain("--allow-origin");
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
])("%s means %s", (text, origin) => {
  expect(originOf(text)).toBe(origin);
});
