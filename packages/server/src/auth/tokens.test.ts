/** Tests the signing and expiry of the built-in auth tokens. */
import { expect, test } from "vitest";
import { createKv, encodeCommand, type AuthRequest } from "@raftarium/kv";
import { BuiltInTokenProvider } from "@raftarium/services";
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

test("a node stops sharing the use of a token once it has expired", () => {
  const { clock, nodes } = createFixture();
  nodes[0].recordUse({ digest: "digest", idleMs: 0 });
  expect(nodes[0].uses()).toHaveLength(1);
  clock.nowMs = 5 * MINUTE_MS;
  expect(nodes[0].uses()).toEqual([]);
});
