/** Implements the cryptography of the services with node:crypto. */
import { createHash, createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import type { Cryptography } from "@raftarium/services";
import { PasswordHasher, isPasswordHash, unmatchableHash } from "./passwords.ts";

export function createCryptography(): Cryptography {
  const hasher = new PasswordHasher();
  return {
    randomBytes,
    sha256: (text) => createHash("sha256").update(text).digest(),
    hmacSha256: (secret, text) => createHmac("sha256", secret).update(text).digest(),
    isEqual(given, expected) {
      const [left, right] = [Buffer.from(given), Buffer.from(expected)];
      return left.length === right.length && timingSafeEqual(left, right);
    },
    isPasswordHash,
    unmatchableHash,
    hashPassword: (password, isAbandoned) => (resolve, reject) =>
      void hasher.hash(password, isAbandoned).then(resolve, reject),
    verifyPassword: (password, user, isAbandoned) => (resolve, reject) =>
      void hasher.verify(password, user, isAbandoned).then(resolve, reject),
  };
}
