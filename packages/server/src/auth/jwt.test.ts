/** Tests authentication with JWTs. */
import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ERRORS, createKv, encodeCommand, type AuthRequest } from "@raftarium/kv";
import { expect, test } from "vitest";
import { Authenticator } from "@raftarium/services";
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
