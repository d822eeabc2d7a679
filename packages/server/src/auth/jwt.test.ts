/** Tests authentication with JWTs. */
import { createHmac, generateKeyPairSync, type KeyObject } from "node:crypto";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ERRORS, createKv, encodeCommand, type AuthRequest } from "@raftarium/kv";
import jsonwebtoken, { type Algorithm } from "jsonwebtoken";
import { describe, expect, test } from "vitest";
import { Authenticator } from "@raftarium/services";
import { RpcError } from "@raftarium/protocol/rpc";
import { createJwtProvider } from "./jwt.ts";
import { NODE_LOOP } from "../base/clock.ts";
import { createCryptography } from "./cryptography.ts";

test("a JWT is verified with the public key, and expires when the auth store changes", () => {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-jwt-"));
  const [privKeyFile, pubKeyFile, otherFile] = ["private", "public", "other"].map((name) =>
    join(directory, name),
  ) as [string, string, string];
  const { privateKey, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  writeFileSync(privKeyFile, privateKey.export({ type: "pkcs8", format: "pem" }));
  writeFileSync(pubKeyFile, publicKey.export({ type: "spki", format: "pem" }));
  const rsa = generateKeyPairSync("rsa", { modulusLength: 2048 });
  writeFileSync(otherFile, rsa.publicKey.export({ type: "spki", format: "pem" }));
  const common = { signMethod: "ES256", ttlMs: 60_000 } as const;
  const signing = createJwtProvider({ ...common, privKeyFile });
  const checking = createJwtProvider({ ...common, pubKeyFile });
  expect(() => checking.sign({ username: "root", revision: 1 })).toThrow("only checks tokens");
  expect(() => createJwtProvider({ ...common, privKeyFile, pubKeyFile: otherFile })).toThrow(
    "pair",
  );

  const kv = createKv();
  const change = (action: AuthRequest["action"], fields: Partial<AuthRequest>): void =>
    void kv.apply(
      kv.withPrincipal("cluster", encodeCommand({ kind: "users", action, ...fields })),
      1,
    );
  change("add-user", { user: "root", secret: "hash" });
  change("grant-role", { user: "root", role: "root" });
  change("enable", { secret: "signs" });
  const token = new Authenticator(kv, {
    loop: NODE_LOOP,
    crypto: createCryptography(),
    jwt: signing,
  }).issueToken(kv.users().get("root")!);
  const principalOf = (text: string): unknown => {
    const header = (name: string) => (name === "token" ? text : undefined);
    return new Authenticator(kv, {
      loop: NODE_LOOP,
      crypto: createCryptography(),
      jwt: checking,
    }).authenticate({
      caller: { peer: "", certificate: undefined, header },
    });
  };
  expect(principalOf(token)).toMatchObject({ name: "root" });
  expect(
    principalOf(token.replace(/.$/, (last) => (last === "A" ? "B" : "A")).slice(0, -3)),
  ).toMatchObject({
    details: "etcdserver: invalid auth token",
  });
  change("add-role", { role: "some" });
  expect(principalOf(token)).toMatchObject({ details: ERRORS.oldLogin.message });
});

const INVALID = "etcdserver: invalid auth token";
const toPem = ({ privateKey, publicKey }: Record<"privateKey" | "publicKey", KeyObject>) => ({
  privateKey: String(privateKey.export({ type: "pkcs8", format: "pem" })),
  publicKey: String(publicKey.export({ type: "spki", format: "pem" })),
});
const rsaKeys = () => toPem(generateKeyPairSync("rsa", { modulusLength: 2048 }));
const ecKeys = () => toPem(generateKeyPairSync("ec", { namedCurve: "P-256" }));
const secretKeys = (secret: string) => ({ privateKey: secret, publicKey: secret });
const [RSA, OTHER_RSA] = [rsaKeys(), rsaKeys()];

const encode = (part: unknown): string => Buffer.from(JSON.stringify(part)).toString("base64url");

describe.each([
  ["HS256", secretKeys("one"), secretKeys("two"), ["HS384", "HS512"]],
  ["RS256", RSA, OTHER_RSA, ["RS512", "PS256"]],
  ["PS384", RSA, OTHER_RSA, ["PS256", "RS384"]],
  ["ES256", ecKeys(), ecKeys(), []],
] as const)("a node that expects %s", (signMethod, keys, otherKeys, otherAlgorithms) => {
  function createFixture() {
    const kv = createKv();
    for (const change of [
      ...["root", "7", "undefined", "null"].map((user) => ({ action: "add-user", user })),
      { action: "grant-role", user: "root", role: "root" },
      { action: "enable", secret: "signs" },
    ]) {
      kv.apply(encodeCommand({ kind: "users", ...change } as AuthRequest), 1);
    }
    const privKeyFile = join(mkdtempSync(join(tmpdir(), "raftarium-jwt-")), "key");
    writeFileSync(privKeyFile, keys.privateKey);
    const jwt = createJwtProvider({ signMethod, ttlMs: 60_000, privKeyFile });
    const options = { loop: NODE_LOOP, crypto: createCryptography(), jwt };
    const authenticator = new Authenticator(kv, options);
    /** Returns the name of the token's user, or the error. */
    const outcomeOf = (token: string): string => {
      const header = (name: string) => (name === "token" ? token : undefined);
      const found = authenticator.authenticate({
        caller: { peer: "", certificate: undefined, header },
      });
      if (found instanceof RpcError) return found.details;
      return typeof found === "string" ? found : found.name;
    };
    const now = Math.floor(Date.now() / 1000);
    const valid = { username: "root", revision: kv.users().revision, exp: now + 3600 };
    return { kv, authenticator, outcomeOf, now, valid };
  }

  // The library does not validate a payload that is given as text.
  const sign = (
    claims: unknown,
    algorithm: Algorithm = signMethod,
    key = keys.privateKey,
  ): string => jsonwebtoken.sign(JSON.stringify(claims), key, { algorithm });

  test("accepts a token only if each claim has its type and a valid value", () => {
    const { outcomeOf, now, valid } = createFixture();
    const { revision } = valid;
    const mistyped = [null, true, {}, []];
    const table: [claim: string, values: unknown[], outcome: string][] = [
      ["username", ["root"], "root"],
      ["username", [undefined, ...mistyped, 7, ["root"], "", "Root", "nobody"], INVALID],
      ["revision", [undefined, ...mistyped, `${revision}`, [revision], "", "new"], INVALID],
      ["revision", [revision - 1, 0, -1], ERRORS.oldLogin.message],
      // The issuer may have applied more auth changes than this node.
      ["revision", [revision + 1], "root"],
      ["exp", [...mistyped, `${now + 3600}`, now, now - 3600, 0], INVALID],
      // As in etcd, another issuer decides whether its tokens expire.
      ["exp", [undefined], "root"],
      ["nbf", [...mistyped, `${now}`, now + 3600], INVALID],
      ["nbf", [now], "root"],
    ];
    for (const [claim, values, outcome] of table) {
      for (const value of values) {
        const claims = { ...valid, [claim]: value };
        expect(outcomeOf(sign(claims)), JSON.stringify(claims)).toBe(outcome);
      }
    }
    for (const claims of [{}, [], null, "root", 7]) expect(outcomeOf(sign(claims))).toBe(INVALID);
  });

  test("rejects a token with another algorithm, key or payload than its signature's", () => {
    const { outcomeOf, valid } = createFixture();
    const [header, payload, signature] = sign(valid).split(".");
    const asHmac = `${encode({ alg: "HS512" })}.${payload}`;
    const tokens = [
      ...otherAlgorithms.map((algorithm) => sign(valid, algorithm)),
      sign(valid, signMethod, otherKeys.privateKey),
      `${asHmac}.${createHmac("sha512", keys.publicKey).update(asHmac).digest("base64url")}`,
      ...[{ alg: "none" }, {}].map((fields) => `${encode(fields)}.${payload}.`),
      `${header}.${encode({ ...valid, username: "7" })}.${signature}`,
      `${header}.${payload}.`,
      `${header}.${payload}`,
      "",
    ];
    expect(tokens.map(outcomeOf)).toEqual(tokens.map(() => INVALID));
  });

  test("issues tokens with the user, the current auth revision and the configured lifetime", () => {
    const { kv, authenticator, valid } = createFixture();
    const token = authenticator.issueToken(kv.users().get("root")!);
    const { iat, ...claims } = jsonwebtoken.decode(token, { json: true })!;
    expect(claims).toEqual({ ...valid, exp: iat! + 60 });
  });
});
