/**
 * Enforces the table in permissions.ts. A node knows only the rules that it has applied, so the
 * check on arrival is not enough. This class keeps the three guarantees of SECURITY.md:
 *
 * 1. A caller whom an acknowledged change excludes starts nothing that takes effect, and reads no
 *    later data. A command is authorized when it is applied, every other write by
 *    `createLeaderCheck`, and a read by `checkRead` against the state that it reads.
 * 2. A restarted or joining node does not answer from its store under older rules (`mustWait`).
 * 3. An open stream is checked again after each auth change (`onChange`).
 */
import type { DescMethod, DescService } from "@bufbuild/protobuf";
import type { GuardedRequest } from "@raftarium/kv";
import { Election } from "@raftarium/protocol/election";
import { Lease } from "@raftarium/protocol/etcd";
import { FORWARDED_HEADER } from "@raftarium/protocol/headers";
import { RpcError, Status, handlerOf, toRpcError, withPrecheck } from "@raftarium/protocol/rpc";
import type { AnyHandler, Call, ServerStreamCall, ServiceHandlers } from "@raftarium/protocol/rpc";
import { failed } from "../base/errors.ts";
import { pollUntil } from "../base/event-loop.ts";
import type { HostedKv, ServiceHost } from "../request-path/host.ts";
import { withCertificateRetry } from "./certificate-retry.ts";
import { authRequirementOf, findRecheck, type AuthRequirement } from "./permissions.ts";
import { Authenticator } from "./principals.ts";
import { AuthTracker, NOT_CAUGHT_UP } from "./tracker.ts";

export { NOT_CAUGHT_UP };

/** These streams authorize each response, but may not have one for a long time. */
const IDLE_STREAMS = new Set<DescMethod>([Election.method.observe, Lease.method.leaseKeepAlive]);
/** As for a watch, the code makes a client open the stream again. */
const LOGIN_REVOKED = failed(
  Status.UNAVAILABLE,
  "raftarium: the password or the token signing key has changed; authenticate and open this stream again",
);

export interface GuardedRead {
  readonly method: DescMethod;
  /** The permission that the caller needs beyond the method's entry in permissions.ts, or null. */
  readonly permission: GuardedRequest | null;
  /** True if the read is served from local state, without a read index. */
  readonly serializable: boolean;
}

/** Returns null if the leader may act now, and otherwise `NOT_CAUGHT_UP` or the refusal. */
export type LeaderCheck = () => RpcError | null;

export class AccessGuard {
  readonly authenticator: Authenticator;
  readonly #host: ServiceHost;
  /** Null for a custom state machine, which has no users. */
  readonly #kv: { readonly node: HostedKv["node"]; readonly tracker: AuthTracker } | null;

  constructor(host: ServiceHost, hosted: HostedKv | null) {
    this.#host = host;
    this.#kv = hosted && { node: hosted.node, tracker: new AuthTracker(hosted) };
    this.authenticator = new Authenticator(hosted?.machine ?? null, host, this.#kv?.tracker);
  }

  /** Returns handlers that check each call on arrival, and again as its method's `Recheck` says. */
  wrap<S extends DescService>(service: S, handlers: ServiceHandlers<S>): ServiceHandlers<S> {
    const delayed = service.methods
      .filter((method) => findRecheck(method) === "leader")
      .map((method): [string, AnyHandler] => [
        method.localName,
        this.#withLeaderCheck(method, handlerOf(handlers, method)),
      ]);
    const checked = withPrecheck(
      service,
      { ...handlers, ...Object.fromEntries(delayed) },
      (method) => {
        const [requirementOf, recheck] = [authRequirementOf(method), findRecheck(method)];
        return (call) => {
          const requirement = requirementOf(call.request);
          const refusal = this.#authorize(requirement, call);
          if (refusal !== null) throw this.toArrivalError(refusal, call);
          if (recheck === "stream") this.#endWhenExcluded(requirement, call as ServerStreamCall);
          if (IDLE_STREAMS.has(method)) this.#endWhenRevoked(call as ServerStreamCall);
        };
      },
    );
    const retried = service.methods
      .filter((method) => method.methodKind === "unary" && findRecheck(method) !== "never")
      .map((method) => [method.localName, this.withCertificateRetry(handlerOf(checked, method))]);
    return { ...checked, ...Object.fromEntries(retried) };
  }

  /** Wraps a unary handler, so that outdated rules do not refuse a client with a certificate. */
  withCertificateRetry<Handler>(handle: Handler): Handler {
    if (this.#kv === null || this.#host.certifiedName === undefined) return handle;
    const parts = { ...this.#kv, host: this.#host, authenticator: this.authenticator };
    return withCertificateRetry(parts, handle as AnyHandler) as Handler;
  }

  /** Lets a peer retry a forwarded call that the outdated rules of a replay have refused. */
  toArrivalError(refusal: RpcError, call: Call): RpcError {
    const isForwarded = call.caller.header(FORWARDED_HEADER) !== undefined;
    return isForwarded && this.mustWait(call) ? NOT_CAUGHT_UP : refusal;
  }

  /** Returns null if a read may take its data now, and otherwise `NOT_CAUGHT_UP` or the refusal. */
  checkRead({ method, permission, serializable }: GuardedRead, call: Call): RpcError | null {
    if (this.#kv === null) return null;
    const { node, tracker } = this.#kv;
    const recheck = findRecheck(method);
    if (serializable && !tracker.isReady && recheck !== "never") {
      tracker.refresh();
      // A node without a log has nothing to reveal.
      if (this.mustWait(call) && node.status().lastIndex > 0) return NOT_CAUGHT_UP;
    }
    const refusal = recheck === null ? null : this.#authorizeAgain(method, call);
    return refusal ?? (permission && this.authenticator.authorize(call, permission));
  }

  /** Returns true while the call must get no data from the store. `onChange` reports the end. */
  mustWait(call: Call): boolean {
    return this.#kv?.tracker.isReady === false && !this.authenticator.isOperator(call);
  }

  /**
   * Returns the check for a write whose log entry, if any, is not authorized when it is applied. A
   * leader's log has every acknowledged change, although its commit index may be stale. Returns
   * null if the method is not checked on arrival, so that its handler has to authorize it.
   */
  createLeaderCheck(method: DescMethod, call: Call): LeaderCheck | null {
    if (this.#kv === null || findRecheck(method) === null) return null;
    const { node, tracker } = this.#kv;
    // The index is fixed for each term, so that a series of changes cannot starve the call.
    let awaited = { term: -1, index: 0 };
    return () => {
      const { term } = node.basicStatus();
      if (term !== awaited.term) awaited = { term, index: tracker.findLastChange(Infinity) };
      const isEarly = tracker.appliedIndex < awaited.index && !this.authenticator.isOperator(call);
      return isEarly ? NOT_CAUGHT_UP : this.#authorizeAgain(method, call);
    };
  }

  /**
   * Returns the check for a command, or null if it needs none. A new leader must not propose a
   * command before it knows the user of a certificate, and whether a token's key was replaced.
   */
  createCommandCheck(call: Call): LeaderCheck | null {
    const { authenticator } = this;
    if (this.#kv === null || !authenticator.hasCredentials(call)) return null;
    const { tracker } = this.#kv;
    return () => {
      if (tracker.hasInheritedChanges()) return NOT_CAUGHT_UP;
      // A call outlives its token's expiry, so that a canceled waiter can still leave its queue.
      const principal = authenticator.authenticate(call);
      return principal instanceof RpcError
        ? principal
        : authenticator.authorizePrincipal(principal, { kind: "anybody" });
    };
  }

  /**
   * Calls `listener` when the rules or `mustWait` have changed, before the node's other listeners
   * see the applied entries. Returns a function that unsubscribes.
   */
  onChange(listener: () => void): () => void {
    const listeners = this.#kv?.tracker.listeners.add(listener);
    return () => void listeners?.delete(listener);
  }

  close(): void {
    this.#kv?.tracker.close();
  }

  #authorize(kind: AuthRequirement, call: Call): RpcError | null {
    if (kind === "none" || kind === "per-key") return null;
    return this.authenticator.authorize(call, { kind });
  }

  #authorizeAgain(method: DescMethod, call: Call): RpcError | null {
    return this.#authorize(authRequirementOf(method)(call.request), call);
  }

  /** Delays a unary handler until the leader check passes. Other nodes leave the answer to it. */
  #withLeaderCheck(method: DescMethod, handle: AnyHandler): AnyHandler {
    return (call, done) => {
      const check = this.createLeaderCheck(method, call);
      const refusalNow = (): RpcError | null =>
        check !== null && this.#kv!.node.basicStatus().role === "leader" ? check() : null;
      const { loop, retryMs: intervalMs, requestTimeoutMs } = this.#host;
      const limits = { intervalMs, deadlineMs: loop.nowMs() + requestTimeoutMs() };
      const isOver = (): boolean => call.cancelled || refusalNow() !== NOT_CAUGHT_UP;
      pollUntil(loop, limits, isOver, () => {
        const refusal = call.cancelled ? NOT_CAUGHT_UP : refusalNow();
        if (refusal !== null) return done(refusal);
        try {
          handle(call, done);
        } catch (error) {
          done(toRpcError(error));
        }
      });
    };
  }

  #endWhenRevoked(call: ServerStreamCall): void {
    const check = (): void => {
      if (this.authenticator.isLoginRevoked(call)) call.end(LOGIN_REVOKED);
    };
    call.onClose(this.onChange(check));
  }

  #endWhenExcluded(kind: AuthRequirement, call: ServerStreamCall): void {
    if (kind !== "user" && kind !== "root") return;
    const { authenticator } = this;
    const check = (): void => {
      const principal = authenticator.principalOfOpenStream(call);
      const refusal =
        principal === null
          ? authenticator.authorize(call, { kind })
          : authenticator.authorizePrincipal(principal, { kind });
      // Later entries of a replay may allow the call again.
      if (refusal !== null) call.end(this.mustWait(call) ? NOT_CAUGHT_UP : refusal);
    };
    call.onClose(this.onChange(check));
  }
}
