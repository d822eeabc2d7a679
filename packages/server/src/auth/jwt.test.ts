/** Tests authentication with JWTs. */
import {
  X509Certificate,
  createHmac,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  randomBytes,
  type KeyObject,
} from "node:crypto";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { DescMethodUnary } from "@bufbuild/protobuf";
import type { ServiceError } from "@grpc/grpc-js";
import { createAuthority } from "@raftarium/certificates/testing";
import { callUnary } from "@raftarium/grpc";
import { Auth, Cluster, KV, Lease, Maintenance } from "@raftarium/protocol/etcd";
import { ERRORS, createKv, encodeCommand, type AuthRequest } from "@raftarium/kv";
import jsonwebtoken, { type Algorithm } from "jsonwebtoken";
import { describe, expect, test } from "vitest";
import { Authenticator } from "@raftarium/services";
import { RpcError } from "@raftarium/protocol/rpc";
import { NODE_LOOP } from "@raftarium/system/event-loop";
import { createJwtProvider } from "./jwt.ts";
import type { JwtConfig } from "./jwt-keys.ts";
import { ROOT_LOGIN, serveWithAuth, withToken } from "../testing/auth.ts";
import { createCryptography } from "./cryptography.ts";

test("a JWT is verified with the public key, and expires when its user's password changes", () => {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-jwt-"));
  const [privKeyFile, pubKeyFile, otherFile] = ["private", "public", "other"].map((name) =>
    join(directory, name),
  ) as [string, string, string];
  const { privateKey, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  writeFileSync(privKeyFile, privateKey.export({ type: "pkcs8", format: "pem" }));
  writeFileSync(pubKeyFile, publicKey.export({ type: "spki", format: "pem" }));
  writeFileSync(otherFile, ecKeys().publicKey);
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
  expect(principalOf(token)).toMatchObject({ name: "root" });
  change("set-password", { user: "root", secret: "new" });
  expect(principalOf(token)).toMatchObject({ details: ERRORS.oldLogin.message });
});

const INVALID = "etcdserver: invalid auth token";
const toPem = ({ privateKey, publicKey }: Record<"privateKey" | "publicKey", KeyObject>) => ({
  privateKey: privateKey.export({ type: "pkcs8", format: "pem" }),
  publicKey: publicKey.export({ type: "spki", format: "pem" }),
});
const rsaKeys = () => toPem(generateKeyPairSync("rsa", { modulusLength: 2048 }));
const ecKeys = () => toPem(generateKeyPairSync("ec", { namedCurve: "P-256" }));
const secretKeys = (secret: string) => ({ privateKey: secret, publicKey: secret });
const [RSA, OTHER_RSA] = [rsaKeys(), rsaKeys()];

const encode = (part: unknown): string => Buffer.from(JSON.stringify(part)).toString("base64url");

test("a key that is empty, public or unfit is refused with its setting and its file", () => {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-jwt-"));
  const ec = ecKeys();
  const short = toPem(generateKeyPairSync("rsa", { modulusLength: 1024 }));
  const encryption = {
    type: "pkcs8",
    format: "pem",
    cipher: "aes-128-cbc",
    passphrase: "x",
  } as const;
  const encrypted = createPrivateKey(ec.privateKey).export(encryption);
  const table: [JwtConfig["signMethod"], Record<string, string>, RegExp][] = [
    ["HS256", { privKeyFile: "" }, /^jwt.privKeyFile: .*privKeyFile: the file is empty/],
    ["HS256", { privKeyFile: "\n" }, /the file is empty/],
    ["HS256", { privKeyFile: RSA.publicKey }, /a public key, with which anyone could sign/],
    [
      "HS256",
      { pubKeyFile: "text" },
      /^jwt.privKeyFile: expected a secret for HS256 .*, got nothing/,
    ],
    ["RS256", {}, /^jwt.privKeyFile: .*got nothing/],
    ["RS256", { pubKeyFile: ec.publicKey }, /^jwt.pubKeyFile: .*pubKeyFile: .*\(EC, prime256v1\)$/],
    ["RS256", { privKeyFile: RSA.publicKey, pubKeyFile: RSA.privateKey }, /only a public key/],
    ["RS256", { pubKeyFile: short.publicKey }, /\(RSA, 1024 bits\)$/],
    ["PS256", { privKeyFile: "text" }, /no key in PEM form/],
    ["ES256", { privKeyFile: encrypted }, /an encrypted key$/],
    ["ES384", { privKeyFile: ec.privateKey }, /secp384r1.*prime256v1/],
  ];
  for (const [signMethod, contents, error] of table) {
    const files = Object.entries(contents).map(([setting, text]) => {
      writeFileSync(join(directory, setting), text);
      return [setting, join(directory, setting)];
    });
    const config = { signMethod, ttlMs: 1000, ...Object.fromEntries(files) };
    expect(() => createJwtProvider(config)).toThrow(error);
  }
});

function loadSecret(secret: string | Buffer, signMethod: JwtConfig["signMethod"] = "HS256"): void {
  const privKeyFile = join(mkdtempSync(join(tmpdir(), "raftarium-jwt-")), "key");
  writeFileSync(privKeyFile, secret);
  createJwtProvider({ signMethod, ttlMs: 1000, privKeyFile });
}

test.each([
  ["HS256", 32],
  ["HS384", 48],
  ["HS512", 64],
] as const)("a secret for %s needs %i bytes", (signMethod, length) => {
  expect(() => loadSecret(randomBytes(length), signMethod)).not.toThrow();
  expect(() => loadSecret(randomBytes(length - 1), signMethod)).toThrow(
    new RegExp(`at least ${length} bytes in .*: the file has only ${length - 1};`),
  );
});

test("a public key in any form is refused as a secret, but a private key is accepted", () => {
  const [rsa, ec] = [createPublicKey(RSA.publicKey), createPublicKey(ecKeys().publicKey)];
  const authority = createAuthority(mkdtempSync(join(tmpdir(), "raftarium-jwt-")));
  const ecDer = ec.export({ type: "spki", format: "der" });
  const forms = [
    rsa.export({ type: "spki", format: "der" }),
    rsa.export({ type: "pkcs1", format: "der" }),
    ecDer,
    // The key ends with its uncompressed point.
    ecDer.subarray(-65),
    new X509Certificate(readFileSync(authority.file)).raw,
    readFileSync(authority.file),
    Buffer.from(RSA.publicKey),
    Buffer.from(JSON.stringify(ec.export({ format: "jwk" }))),
    Buffer.from(JSON.stringify({ keys: [rsa.export({ format: "jwk" })] }, null, 2)),
    Buffer.from(`restrict ssh-ed25519 AAAA${"C".repeat(64)} ann@host`),
  ];
  const encoded = forms.flatMap((form) =>
    (["hex", "base64", "base64url"] as const).map((name) => `${form.toString(name)}\n`),
  );
  for (const form of [...forms, ...encoded, Buffer.from(`\uFEFF${RSA.publicKey}`, "utf16le")])
    expect(() => loadSecret(form), String(form)).toThrow("a public key, with which anyone");

  const key = createPrivateKey(RSA.privateKey);
  for (const form of [
    RSA.privateKey + readFileSync(authority.file, "utf8"),
    key.export({ type: "pkcs1", format: "der" }),
    key.export({ type: "pkcs8", format: "der" }),
    JSON.stringify(key.export({ format: "jwk" })),
  ]) {
    expect(() => loadSecret(form)).not.toThrow();
  }
});

test("an outdated JWT serves administration and leases, but gives no access to keys", async () => {
  const privKeyFile = join(mkdtempSync(join(tmpdir(), "raftarium-jwt-")), "key");
  writeFileSync(privKeyFile, "s".repeat(32));
  const jwt = createJwtProvider({ signMethod: "HS256", ttlMs: 60_000, privKeyFile });
  await using node = await serveWithAuth({ jwt });
  const asRoot = await withToken(node, ROOT_LOGIN);
  const outcomeOf = (method: DescMethodUnary, request: object): Promise<string> =>
    callUnary(node.client, method, request as never, asRoot).then(
      () => "ok",
      ({ details }: ServiceError) => details,
    );
  const key = Buffer.from("k");
  for (const [method, request] of [
    [Auth.method.roleAdd, { name: "app" }],
    [Auth.method.roleGrantPermission, { name: "app", perm: { key } }],
    [Auth.method.userGet, { name: "root" }],
    [Lease.method.leaseGrant, { TTL: 60n }],
    [Cluster.method.memberList, {}],
    [Maintenance.method.status, {}],
    [KV.method.compact, { revision: 1n }],
  ] as const) {
    expect(await outcomeOf(method, request), method.name).toBe("ok");
  }
  for (const method of [KV.method.range, KV.method.put, KV.method.deleteRange, KV.method.txn])
    expect(await outcomeOf(method, { key }), method.name).toBe(ERRORS.oldLogin.message);
  const change = { name: "root", password: "new" };
  expect(await outcomeOf(Auth.method.userChangePassword, change)).toBe("ok");
  expect(await outcomeOf(Auth.method.userList, {})).toBe(ERRORS.oldLogin.message);
});

describe.each([
  ["HS256", secretKeys("1".repeat(32)), secretKeys("2".repeat(32)), ["HS384", "HS512"]],
  ["RS256", RSA, OTHER_RSA, ["RS512", "PS256"]],
  ["PS384", RSA, OTHER_RSA, ["PS256", "RS384"]],
  ["ES256", ecKeys(), ecKeys(), []],
] as const)("a node that expects %s", (signMethod, keys, otherKeys, otherAlgorithms) => {
  function createFixture(audience?: string) {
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
    const jwt = createJwtProvider({ signMethod, ttlMs: 60_000, privKeyFile, audience });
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
      ["revision", [revision - 1], "root"],
      // Root got its password at revision 2.
      ["revision", [1, 0, -1], ERRORS.oldLogin.message],
      // The issuer may have applied more auth changes than this node.
      ["revision", [revision + 1], "root"],
      ["exp", [undefined, ...mistyped, `${now + 3600}`, now, now - 3600, 0], INVALID],
      ["nbf", [...mistyped, `${now}`, now + 3600], INVALID],
      ["nbf", [now], "root"],
      ["aud", [...mistyped, "", "other", ["other"], [null]], INVALID],
    ];
    for (const [claim, values, outcome] of table) {
      for (const value of values) {
        const claims = { ...valid, [claim]: value };
        expect(outcomeOf(sign(claims)), JSON.stringify(claims)).toBe(outcome);
      }
    }
    for (const claims of [{}, [], null, "root", 7]) expect(outcomeOf(sign(claims))).toBe(INVALID);
  });

  test("with an audience, accepts a token that names it or has no `aud`, as etcd's have none", () => {
    const { outcomeOf, valid } = createFixture("ours");
    const outcomeFor = (aud: unknown): string => outcomeOf(sign({ ...valid, aud }));
    expect([undefined, "ours", ["other", "ours"]].map(outcomeFor)).toEqual([
      "root",
      "root",
      "root",
    ]);
    for (const aud of ["Ours", "ours too", ["other"], [["ours"]], [], null])
      expect(outcomeFor(aud), JSON.stringify(aud)).toBe(INVALID);
  });

  test("ignores an unknown header, unless `crit` marks it as critical", () => {
    const { outcomeOf, valid } = createFixture();
    const outcomes = [undefined, ["policy"], []].map((crit) => {
      const header = { alg: signMethod, policy: "strict", crit };
      return outcomeOf(
        jsonwebtoken.sign(valid, keys.privateKey, { algorithm: signMethod, header }),
      );
    });
    expect(outcomes).toEqual(["root", INVALID, INVALID]);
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
