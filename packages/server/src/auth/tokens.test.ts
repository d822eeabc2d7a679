/** Tests the signing and expiry of the built-in auth tokens. */
import { createHmac } from "node:crypto";
import { expect, test } from "vitest";
import { createKv, encodeCommand, type AuthRequest } from "@raftarium/kv";
import { Authenticator, BuiltInTokenProvider } from "@raftarium/services";
import { createCryptography } from "./cryptography.ts";

const MINUTE_MS = 60_000;

function createFixture() {
  const kv = createKv();
  const change = (action: AuthRequest["action"], facts: Partial<AuthRequest> = {}): void => {
    const { result } = kv.apply(encodeCommand({ kind: "users", action, ...facts }), 1);
    expect(result).toMatchObject({ ok: true });
  };
  change("add-user", { user: "root", secret: "hash" });
  change("grant-role", { user: "root", role: "root" });
  const clock = { nowMs: 0 };
  const nodes = [1, 2].map(
    () =>
      new BuiltInTokenProvider(
        () => kv.users(),
        createCryptography(),
        () => clock.nowMs,
      ),
  );
  return { kv, change, clock, nodes: nodes as [BuiltInTokenProvider, BuiltInTokenProvider] };
}

test("if nodes do not share token usage, a token expires at each node five minutes after its last use there", () => {
  const { kv, clock, nodes } = createFixture();
  const [one, other] = nodes;
  const root = kv.users().get("root")!;
  const token = one.sign(root);
  for (const node of nodes) expect(node.read(token)).toEqual({ name: "root", since: root.since });
  clock.nowMs = 4 * MINUTE_MS;
  expect(one.read(token)).not.toBe(null);
  clock.nowMs = 8 * MINUTE_MS;
  expect(one.read(token)).not.toBe(null);
  expect(other.read(token)).toBe(null);
  clock.nowMs = 13 * MINUTE_MS;
  expect(one.read(token)).toBe(null);
});

test("the rejection of an expired token does not count as its use at any node", () => {
  const { kv, clock, nodes } = createFixture();
  const token = nodes[0].sign(kv.users().get("root")!);
  expect(nodes[0].read(token)).not.toBe(null);
  for (const delayMs of [0, 0, 2000, MINUTE_MS]) {
    clock.nowMs = 5 * MINUTE_MS + delayMs;
    for (const node of nodes) expect([node.read(token), node.uses()]).toEqual([null, []]);
  }
});

test("a use reported by a peer keeps a token valid for five minutes, however often nodes report it back and forth", () => {
  const { kv, clock, nodes } = createFixture();
  const [one, other] = nodes;
  const exchangeUses = (): void => {
    for (const use of one.uses()) other.recordUse(use);
    for (const use of other.uses()) one.recordUse(use);
  };
  const root = kv.users().get("root")!;
  const [active, idle] = [1, 2].map((nowMs) => {
    clock.nowMs = nowMs;
    return one.sign(root);
  }) as [string, string];
  clock.nowMs = 4 * MINUTE_MS;
  for (const token of [active, idle]) one.read(token);
  expect(JSON.stringify(one.uses())).not.toContain(active);
  exchangeUses();
  clock.nowMs = 8 * MINUTE_MS;
  expect(other.read(active)).not.toBe(null);
  exchangeUses();
  clock.nowMs = 9 * MINUTE_MS;
  for (const node of nodes) expect(node.read(idle)).toBe(null);
  expect(one.read(active)).not.toBe(null);
});

test("a forged token is rejected, and a password change invalidates existing tokens", () => {
  const { kv, change, nodes } = createFixture();
  const [one, other] = nodes;
  const sign = (): string => one.sign(kv.users().get("root")!);
  const [facts = "", signature] = sign().split(".");
  const others = Buffer.from(JSON.stringify(["root", 2, 1])).toString("base64url");
  for (const forged of [
    "",
    ".",
    facts,
    `${others}.${signature}`,
    `${facts}.${signature}.`,
    `${facts}.x`,
    `${facts}.`,
    `${facts}.${signature!.slice(0, -1)}`,
    `${facts}.${signature}A`,
  ]) {
    expect({ forged, principal: other.read(forged) }).toEqual({ forged, principal: null });
  }
  const before = sign();
  expect(other.read(before)).not.toBe(null);
  change("set-password", { user: "root", secret: "another" });
  expect(other.read(before)).toBe(null);
  const after = sign();
  expect(other.read(after)).not.toBe(null);
  // Enabling auth replaces the signing secret.
  change("enable", { secret: "signs" });
  expect(other.read(after)).toBe(null);
});

test("a correctly signed token is rejected if a claim is missing, mistyped or wrong", () => {
  const { kv, change, clock, nodes } = createFixture();
  change("enable", { secret: "signs" });
  clock.nowMs = 10 * MINUTE_MS;
  const read = (text: string, secret = "signs"): unknown => {
    const payload = Buffer.from(text).toString("base64url");
    const signature = createHmac("sha256", secret).update(payload).digest("base64url");
    return nodes[0].read(`${payload}.${signature}`);
  };
  const { since } = kv.users().get("root")!;
  const valid: unknown[] = ["root", since, clock.nowMs];
  expect(read(JSON.stringify(valid))).toEqual({ name: "root", since });
  const mistyped = valid.flatMap((claim, at) =>
    [null, true, {}, [], [claim], at === 0 ? 0 : String(claim)].map((value) =>
      valid.with(at, value),
    ),
  );
  const invalid = [
    ...mistyped,
    ...valid.map((_, length) => valid.slice(0, length)),
    ["nobody", since, clock.nowMs],
    ["nobody", null, clock.nowMs],
    ["root", since - 1, clock.nowMs],
    ["root", since + 1, clock.nowMs],
    ["root", since, 5 * MINUTE_MS],
    ["", 0, 5 * MINUTE_MS],
    [""],
    null,
    {},
  ];
  for (const text of [...invalid.map((claims) => JSON.stringify(claims)), "", "["])
    expect(read(text), text).toBe(null);
  for (const secret of ["", "another"]) expect(read(JSON.stringify(valid), secret)).toBe(null);
});

test("a node stops sharing the use of a token once it has expired", () => {
  const { clock, nodes } = createFixture();
  nodes[0].recordUse({ digest: "digest", idleMs: 0 });
  expect(nodes[0].uses()).toHaveLength(1);
  clock.nowMs = 5 * MINUTE_MS;
  expect(nodes[0].uses()).toEqual([]);
});

test("a follower forwards one token a second, which is valid for 299 to 300 seconds", () => {
  const { kv, change, clock, nodes } = createFixture();
  change("enable", { secret: "signs" });
  const loop = { wallMs: () => clock.nowMs } as never;
  const follower = new Authenticator(kv, { crypto: createCryptography(), loop });
  const login = follower.issueToken(kv.users().get("root")!);
  const forwarded = new Set<string>();
  for (clock.nowMs = 1000; clock.nowMs < 4000; clock.nowMs += 37)
    forwarded.add(follower.forwardingToken({ caller: { header: () => login } as never })!);
  expect(forwarded.size).toBe(3);
  const last = [...forwarded].at(-1)!;
  clock.nowMs = 3999 + 299_000;
  expect(nodes[0].read(last)).toMatchObject({ name: "root" });
  clock.nowMs = 3000 + 300_000;
  expect(nodes[1].read(last)).toBe(null);
});

test("a full cache evicts a token without changing when it expires", () => {
  const { kv, clock } = createFixture();
  let verifiedCount = 0;
  const crypto = {
    ...createCryptography(),
    hmacSha256: () => new Uint8Array(1),
    isEqual: () => (verifiedCount += 1) > 0,
  };
  const node = new BuiltInTokenProvider(
    () => kv.users(),
    crypto,
    () => clock.nowMs,
  );
  const [active, idle] = [node.sign(kv.users().get("root")!), node.sign("cluster")];
  clock.nowMs = 4 * MINUTE_MS;
  for (const token of [active, idle, active]) node.read(token);
  expect(verifiedCount).toBe(2);
  for (let since = 0; since < 50_000; since += 1) node.read(node.sign({ name: "other", since }));
  verifiedCount = 0;
  clock.nowMs = 9 * MINUTE_MS - 1;
  expect(node.read(active)).not.toBe(null);
  expect(verifiedCount).toBe(1);
  clock.nowMs += 1;
  expect(node.read(idle)).toBe(null);
});
