/** Fast, insecure cryptography for simulated nodes. Different inputs give different results. */
import { bytesOf } from "@raftarium/bytes";
import type { Cryptography, EventLoop } from "@raftarium/services";
import type { Rng } from "../base/rng.ts";
import { fingerprintOf } from "../base/trace-hash.ts";

/** The mean time that scrypt takes, during which the user may change. */
const HASH_MS = 50;
const HASH_PREFIX = "hash of ";

const digestOf = (text: string): Uint8Array => bytesOf(fingerprintOf(bytesOf(text)).toString(36));

export function createCryptography(rng: Rng, loop: EventLoop): Cryptography {
  const later =
    <Value>(value: Value) =>
    (resolve: (value: Value) => void): void =>
      void loop.after(rng.tail(HASH_MS), () => resolve(value));
  return {
    randomBytes: (length) => Uint8Array.from({ length }, () => rng.integer(0, 255)),
    sha256: digestOf,
    hmacSha256: (secret, text) => digestOf(`${secret} ${text}`),
    isEqual: (given, expected) => given === expected,
    isPasswordHash: (text) => text.startsWith(HASH_PREFIX),
    unmatchableHash: () => `${HASH_PREFIX}nothing`,
    hashPassword: (password) => later(`${HASH_PREFIX}"${password}"`),
    verifyPassword: (password, user) => later(user?.password === `${HASH_PREFIX}"${password}"`),
  };
}
