/**
 * The built-in auth tokens. They are signed with a secret that is replicated with the auth store,
 * so every node can verify them, even after a restart. A token expires when no node has seen it for
 * five minutes (see `token-sync.ts`), and its client then logs in again.
 */
import type { Principal, AuthStore } from "@raftarium/kv";
import { base64Decode, base64Encode } from "@bufbuild/protobuf/wire";
import { bytesOf, decodedText } from "@raftarium/bytes";
import type { Cryptography } from "./cryptography.ts";

const IDLE_TTL_MS = 300_000;
/** The resolution at which a token's last use is recorded. */
const USE_RESOLUTION_MS = 1000;
/**
 * Peers are told that a token is in use only once it is this old. The tokens of forwarded requests
 * are used only right after their creation, so they cause no traffic.
 */
const SHARED_AFTER_MS = 10_000;
/**
 * The maximum number of token uses sent to a peer. This keeps the list near 1 MiB, because it
 * shares a stream with Raft messages.
 */
const SHARED_USES_MAX = 40_000;
/**
 * The cache is trimmed to `SHARED_USES_MAX` each second, and at this size. An evicted token is
 * verified again, and its idle time then counts from its creation or its last shared use.
 */
const CACHED_TOKENS_MAX = 50_000;
const DIGEST_BYTES = 16;

export interface TokenUse {
  readonly digest: string;
  readonly idleMs: number;
}

interface VerifiedToken {
  readonly principal: Principal;
  readonly secret: string;
  readonly issuedMs: number;
  usedMs: number;
}

export class BuiltInTokenProvider {
  readonly #users: () => AuthStore;
  readonly #crypto: Cryptography;
  readonly #nowMs: () => number;
  /** The verified tokens, from least to most recently used. */
  readonly #cache = new Map<string, VerifiedToken>();
  /** The time of the last use at any node, by the token's digest. */
  readonly #sharedUseMs = new Map<string, number>();
  #trimmedMs = -Infinity;
  #expiredBeforeMs = 0;

  constructor(users: () => AuthStore, crypto: Cryptography, nowMs: () => number) {
    this.#crypto = crypto;
    this.#users = users;
    this.#nowMs = nowMs;
  }

  /**
   * Issues a token. Tokens for "cluster" are used only between nodes, such as for a playground's
   * requests.
   */
  sign(principal: Exclude<Principal, "nobody">, issuedMs: number = this.#nowMs()): string {
    const { name, since } = principal === "cluster" ? { name: "", since: 0 } : principal;
    const payload = base64Encode(bytesOf(JSON.stringify([name, since, issuedMs])), "url");
    return `${payload}.${signatureOf(this.#crypto, payload, this.#users().secret)}`;
  }

  /** Issues the same token for all of a principal's calls in a second, because the leader caches it. */
  signForForwarding(principal: Exclude<Principal, "nobody">): string {
    const secondMs = Math.floor(this.#nowMs() / USE_RESOLUTION_MS) * USE_RESOLUTION_MS;
    return this.sign(principal, Math.max(secondMs, this.#expiredBeforeMs));
  }

  /** Expires all earlier tokens, however recently they were used. */
  expireIssuedBefore(timeMs: number): void {
    this.#expiredBeforeMs = timeMs;
  }

  /** Returns true if `expireIssuedBefore` has expired the token. */
  hasExpiredEarly(token: string): boolean {
    if (this.#expiredBeforeMs === 0) return false;
    const issuedMs = decodeClaims(token.split(".")[0]!)[2];
    return typeof issuedMs === "number" && issuedMs < this.#expiredBeforeMs;
  }

  /**
   * Returns the token's principal, or null if the token is invalid or expired, or if its user was
   * deleted or has changed the password.
   */
  read(token: string): Principal | null {
    const nowMs = this.#nowMs();
    const { secret } = this.#users();
    const cached = this.#cache.get(token);
    const isCacheValid = cached?.secret === secret && nowMs - cached.usedMs < IDLE_TTL_MS;
    const found = isCacheValid ? cached : verify(this.#crypto, token, secret);
    if (found === null || found.issuedMs < this.#expiredBeforeMs) return null;
    if (nowMs - found.usedMs >= IDLE_TTL_MS) {
      const sharedMs = this.#sharedUseMs.get(digestOf(this.#crypto, token));
      if (sharedMs === undefined || nowMs - sharedMs >= IDLE_TTL_MS) return null;
    }
    if (found !== cached || nowMs - found.usedMs >= USE_RESOLUTION_MS) {
      if (nowMs - found.issuedMs >= SHARED_AFTER_MS) {
        this.recordUse({ digest: digestOf(this.#crypto, token), idleMs: 0 });
      }
      this.#cache.delete(token);
      this.#cache.set(token, { ...found, usedMs: nowMs });
      this.#trimCache(nowMs);
    }
    const { principal } = found;
    const isValid =
      typeof principal === "string" || this.#users().get(principal.name)?.since === principal.since;
    return isValid ? principal : null;
  }

  /** Evicts tokens in batches, because each iteration of a Map walks over its deleted entries. */
  #trimCache(nowMs: number): void {
    const isDue = Math.abs(nowMs - this.#trimmedMs) >= USE_RESOLUTION_MS;
    if (!isDue && this.#cache.size <= CACHED_TOKENS_MAX) return;
    this.#trimmedMs = nowMs;
    for (const [token, { usedMs }] of this.#cache) {
      if (nowMs - usedMs < IDLE_TTL_MS && this.#cache.size <= SHARED_USES_MAX) break;
      this.#cache.delete(token);
    }
  }

  /** Lists the unexpired uses that this node has seen or learned of. */
  uses(): TokenUse[] {
    const nowMs = this.#nowMs();
    const uses: TokenUse[] = [];
    for (const [digest, usedMs] of this.#sharedUseMs) {
      if (nowMs - usedMs >= IDLE_TTL_MS) this.#sharedUseMs.delete(digest);
      else uses.push({ digest, idleMs: Math.max(0, Math.ceil(nowMs - usedMs)) });
    }
    return uses;
  }

  recordUse({ digest, idleMs }: TokenUse): void {
    const usedMs = this.#nowMs() - idleMs;
    if (usedMs <= (this.#sharedUseMs.get(digest) ?? -Infinity)) return;
    // The map stays in the order of updates, so the stalest entry is evicted first.
    this.#sharedUseMs.delete(digest);
    this.#sharedUseMs.set(digest, usedMs);
    if (this.#sharedUseMs.size > SHARED_USES_MAX) {
      this.#sharedUseMs.delete(this.#sharedUseMs.keys().next().value!);
    }
  }
}

function verify(crypto: Cryptography, token: string, secret: string): VerifiedToken | null {
  const [payload = "", signature = "", ...rest] = token.split(".");
  if (rest.length > 0 || !crypto.isEqual(signature, signatureOf(crypto, payload, secret)))
    return null;
  const [name, since, issuedMs] = decodeClaims(payload);
  if (typeof name !== "string" || typeof since !== "number" || typeof issuedMs !== "number")
    return null;
  return {
    principal: name === "" ? "cluster" : { name, since },
    secret,
    issuedMs,
    usedMs: issuedMs,
  };
}

function decodeClaims(payload: string): unknown[] {
  try {
    return [...(JSON.parse(decodedText(base64Decode(payload))) as unknown[])];
  } catch {
    return [];
  }
}

function digestOf(crypto: Cryptography, token: string): string {
  return base64Encode(crypto.sha256(token).subarray(0, DIGEST_BYTES), "url");
}

function signatureOf(crypto: Cryptography, payload: string, secret: string): string {
  return base64Encode(crypto.hmacSha256(secret, payload), "url");
}
