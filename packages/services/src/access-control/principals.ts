/**
 * Authenticates the principal of a call on any transport, and checks the principal's permissions.
 */
import { Status, RpcError, type Call, type Caller } from "@raftarium/protocol/rpc";
import {
  ERRORS,
  type GuardedRequest,
  type Principal,
  type KvMachine,
  type User,
} from "@raftarium/kv";
import { OPERATOR_HEADER, TOKEN_HEADER } from "@raftarium/protocol/headers";
import { failed, kvFailure } from "../base/errors.ts";
import type { Cryptography, JwtProvider } from "./cryptography.ts";
import { BuiltInTokenProvider } from "./tokens.ts";
import type { AuthTracker } from "./tracker.ts";
import type { EventLoop } from "../base/event-loop.ts";

/** The part of a call that carries its credentials. */
export type CallWithCredentials = Pick<Call, "caller">;

export interface AuthenticatorOptions {
  readonly loop: EventLoop;
  readonly crypto: Cryptography;
  /**
   * The secret of the playground that started this node, if any. A call that presents it has full
   * access.
   */
  readonly operatorKey?: string | undefined;
  /** Issues and verifies JWTs. Defaults to the cluster's built-in tokens. */
  readonly jwt?: JwtProvider | undefined;
  /**
   * Returns the user name in a client's certificate. If omitted, certificates do not authenticate
   * users.
   */
  readonly certifiedName?: ((call: CallWithCredentials) => string | undefined) | undefined;
}

export const INVALID_TOKEN = failed(Status.UNAUTHENTICATED, "etcdserver: invalid auth token");

/**
 * A follower forwards this token for a certificate in which it sees no user. A leader with auth then
 * refuses the write before it is proposed, so no session records the refusal as its result.
 */
const UNKNOWN_USER_TOKEN = "unknown-user";

/** As in etcd, only these requests need a JWT of the current auth revision. */
const KEY_REQUESTS: ReadonlySet<string> = new Set(["range", "put", "delete-range", "txn"]);

export class Authenticator {
  readonly tokens: BuiltInTokenProvider;
  readonly #machine: Pick<KvMachine, "users" | "authorize" | "withPrincipal"> | null;
  readonly #options: AuthenticatorOptions;
  readonly #tracker: AuthTracker | null;
  /** The principal of each open call. A call keeps its principal even if its token expires. */
  readonly #principals = new WeakMap<Caller, Principal>();
  /** The key that has signed the built-in token of each open call that has one. */
  readonly #signingKeys = new WeakMap<Caller, string>();
  /** The open calls whose JWT was issued before an auth change that preceded the call. */
  readonly #outdated = new WeakSet<Caller>();

  /** @param machine the store that holds the users, or null to disable auth */
  constructor(
    machine: Pick<KvMachine, "users" | "authorize" | "withPrincipal"> | null,
    options: AuthenticatorOptions,
    tracker: AuthTracker | null = null,
  ) {
    this.#tracker = tracker;
    this.#machine = machine;
    this.#options = options;
    this.tokens = new BuiltInTokenProvider(
      () => machine!.users(),
      options.crypto,
      () => options.loop.wallMs(),
    );
  }

  authenticate(call: CallWithCredentials): Principal | RpcError {
    if (this.#machine?.users().isEnabled !== true) return "nobody";
    const cached = this.#principals.get(call.caller);
    if (cached !== undefined) return this.#isKeyReplaced(call) ? INVALID_TOKEN : cached;
    const principal = this.#resolve(call);
    // The rules of a replay may accept a token that later entries revoke.
    if (!(principal instanceof RpcError) && this.#tracker?.isReady !== false)
      this.#principals.set(call.caller, principal);
    return principal;
  }

  /** Makes the call's next check authenticate it again. */
  forget({ caller }: CallWithCredentials): void {
    this.#principals.delete(caller);
  }

  /** Returns true if only a certificate identifies the caller, which then has no token to forward. */
  hasOnlyCertificate(call: CallWithCredentials): boolean {
    return this.#options.certifiedName?.(call) !== undefined && tokenIn(call) === undefined;
  }

  /** Returns true if the call has a token or a certificate that may identify a user. */
  hasCredentials(call: CallWithCredentials): boolean {
    return tokenIn(call) !== undefined || this.#options.certifiedName?.(call) !== undefined;
  }

  /** Returns the error for an authenticated call whose JWT is too old to access keys, or null. */
  checkKeyAccess({ caller }: CallWithCredentials): RpcError | null {
    const isOutdated = this.#outdated.has(caller) && this.#machine!.users().isEnabled;
    return isOutdated ? kvFailure(ERRORS.oldLogin) : null;
  }

  /** Returns true if the call has the operator key, which no auth change can revoke. */
  isOperator({ caller }: CallWithCredentials): boolean {
    const { operatorKey: key, crypto } = this.#options;
    return key !== undefined && crypto.isEqual(caller.header(OPERATOR_HEADER) ?? "", key);
  }

  /** Returns the error to reject the call with, or null if its principal has the permission. */
  authorize(call: CallWithCredentials, request: GuardedRequest): RpcError | null {
    const principal = this.authenticate(call);
    if (principal instanceof RpcError) return principal;
    // As in etcd, a stream outlives its token, but cannot create another watch with it.
    if (this.tokens.hasExpiredEarly(tokenIn(call) ?? "")) return INVALID_TOKEN;
    const refusal = KEY_REQUESTS.has(request.kind) ? this.checkKeyAccess(call) : null;
    return refusal ?? this.authorizePrincipal(principal, request);
  }

  /**
   * Returns the principal whose permissions decide whether an open stream continues. Returns null if
   * the client has to authenticate again, as after a password change or a new signing key.
   */
  principalOfOpenStream(call: CallWithCredentials): Principal | null {
    const users = this.#machine?.users();
    if (users?.isEnabled !== true) return "nobody";
    const principal = this.authenticate(call);
    if (principal instanceof RpcError || principal === "nobody") return null;
    if (principal === "cluster") return principal;
    // A deleted user cannot log in again, so return the old principal and let the permission check
    // cancel the watches.
    const user = users.get(principal.name);
    if (user === undefined || user.since === principal.since) return principal;
    if (!this.hasOnlyCertificate(call)) return null;
    // A certificate does not depend on the password, so it identifies the user as before.
    this.#principals.set(call.caller, user);
    return user;
  }

  /** Returns true if the call has logged in, and its token's password or signing key has changed since. */
  isLoginRevoked(call: CallWithCredentials): boolean {
    const hasLoggedIn = (this.#principals.get(call.caller) ?? "nobody") !== "nobody";
    return hasLoggedIn && this.principalOfOpenStream(call) === null;
  }

  /** Returns null if the principal has the permission. */
  authorizePrincipal(principal: Principal, request: GuardedRequest): RpcError | null {
    const failure = this.#machine?.authorize(principal, request) ?? null;
    return failure === null ? null : kvFailure(failure);
  }

  /**
   * Attaches the principal to a command, for the permission check when the log entry is applied.
   */
  attachPrincipal(principal: Principal, command: Uint8Array): Uint8Array {
    return this.#machine?.withPrincipal(principal, command) ?? command;
  }

  /**
   * Issues a token for a user who has logged in.
   *
   * @throws RpcError if this node can only verify tokens
   */
  issueToken(user: User): string {
    const { jwt } = this.#options;
    if (jwt === undefined) return this.tokens.sign(user);
    return jwt.sign({ username: user.name, revision: this.#machine!.users().revision });
  }

  /**
   * Returns the token to send with a forwarded call, or undefined if the call has no credentials.
   */
  forwardingToken(
    call: CallWithCredentials,
    principal: Principal | RpcError = this.authenticate(call),
  ): string | undefined {
    if (!(principal instanceof RpcError) && principal !== "nobody")
      return this.tokens.signForForwarding(principal);
    // Forward the client's original token, because this node may not yet know that auth is enabled.
    const isUnknown = this.#machine !== null && this.hasOnlyCertificate(call);
    return isUnknown ? UNKNOWN_USER_TOKEN : tokenIn(call);
  }

  #isKeyReplaced({ caller }: CallWithCredentials): boolean {
    const key = this.#signingKeys.get(caller);
    return key !== undefined && key !== this.#machine!.users().secret;
  }

  #resolve(call: CallWithCredentials): Principal | RpcError {
    const token = tokenIn(call);
    const { certifiedName, jwt } = this.#options;
    const users = this.#machine!.users();
    if (token !== undefined) {
      const claims = jwt?.read(token) ?? null;
      if (claims === null && this.#tracker?.isKeyReplaced === true) return INVALID_TOKEN;
      if (claims === null) {
        this.#signingKeys.set(call.caller, users.secret);
        return this.tokens.read(token) ?? INVALID_TOKEN;
      }
      const user = users.get(claims.username);
      // The password has changed since the login, or the user may have been deleted since.
      if (claims.revision < (user?.since ?? users.revision)) return kvFailure(ERRORS.oldLogin);
      if (claims.revision < users.revision) this.#outdated.add(call.caller);
      return user ?? INVALID_TOKEN;
    }
    if (this.isOperator(call)) return "cluster";
    return users.get(certifiedName?.(call) ?? "") ?? "nobody";
  }
}

/**
 * Returns the call's token. etcd's gRPC clients send it in `token`, and JSON clients in
 * `authorization`. Python's etcd3 sends the header twice, and node:http2 joins the values with a
 * comma.
 */
function tokenIn({ caller }: CallWithCredentials): string | undefined {
  const token = caller.header(TOKEN_HEADER) ?? caller.header("authorization");
  return token?.replace(/^Bearer |,.*$/gi, "");
}
