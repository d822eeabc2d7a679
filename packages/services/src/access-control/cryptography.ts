/** The cryptographic functions that the services need from their host. */
import type { User } from "@raftarium/kv";
import type { Executor } from "@raftarium/client-core";

export interface Cryptography {
  randomBytes(count: number): Uint8Array;
  sha256(text: string): Uint8Array;
  hmacSha256(secret: string, text: string): Uint8Array;
  /** Compares secrets in a time that does not depend on where they differ. */
  isEqual(given: string, expected: string): boolean;
  isPasswordHash(text: string): boolean;
  /** Returns a well-formed hash that no password matches. */
  unmatchableHash(): string;
  /** Hashing is queued, and is rejected if `isAbandoned` returns true when its turn comes. */
  hashPassword(password: string, isAbandoned: () => boolean): Executor<string>;
  verifyPassword(
    password: string,
    user: User | undefined,
    isAbandoned: () => boolean,
  ): Executor<boolean>;
}

export interface Claims {
  readonly username: string;
  /** The revision of the auth store at the time of the login. */
  readonly revision: number;
}

export interface JwtProvider {
  sign(claims: Claims): string;
  /** Returns the token's claims, or null if it is not a valid JWT. */
  read(token: string): Claims | null;
}
