/**
 * A node that is behind may not know the user whom a certificate names. A client with a password
 * would log in again, but for a client with only a certificate, the refusal is final. The node
 * therefore catches up and repeats the call, which is safe because a refused call has no effect.
 */
import { ERRORS } from "@raftarium/kv";
import type { NodeApi } from "@raftarium/node";
import { toRpcError, type AnyHandler, type Call, type RpcError } from "@raftarium/protocol/rpc";
import { pollUntil } from "../base/event-loop.ts";
import type { ServiceHost } from "../request-path/host.ts";
import { INVALID_TOKEN, type Authenticator } from "./principals.ts";
import { NOT_CAUGHT_UP, type AuthTracker } from "./tracker.ts";

interface RetryParts {
  readonly host: Pick<ServiceHost, "loop" | "retryMs" | "requestTimeoutMs">;
  readonly node: Pick<NodeApi<unknown>, "read">;
  readonly tracker: AuthTracker;
  readonly authenticator: Authenticator;
}

/** The leader sends these errors if the identity that this node has forwarded is out of date. */
const IDENTITY_ERRORS: ReadonlySet<string> = new Set([
  ERRORS.emptyUser.message,
  ERRORS.oldLogin.message,
  INVALID_TOKEN.details,
]);

/** Wraps a unary handler, which throws if it refuses a call on arrival. */
export function withCertificateRetry(parts: RetryParts, handle: AnyHandler): AnyHandler {
  const { tracker, authenticator } = parts;
  const attempt: AnyHandler = (call, done) => {
    const { version } = tracker;
    const retry = (refusal: RpcError): void =>
      catchUp(parts, call, (isCurrent) => {
        if (!isCurrent || call.cancelled) return done(NOT_CAUGHT_UP);
        authenticator.forget(call);
        if (tracker.version !== version) return attempt(call, done);
        // The client has sent no token, so an error about the forwarded one would mislead it.
        done(authenticator.authorize(call, { kind: "user" }) ?? refusal);
      });
    try {
      handle(call, (error, response) => {
        if (error !== null && IDENTITY_ERRORS.has(error.details)) retry(error);
        else done(error, response);
      });
    } catch (thrown) {
      const error = toRpcError(thrown);
      const isDenied = error.details === ERRORS.permissionDenied.message;
      if (isDenied || IDENTITY_ERRORS.has(error.details)) retry(error);
      else done(error);
    }
  };
  return (call, done) => {
    // A serializable read must be answered without a quorum.
    const { serializable = false } = call.request as { readonly serializable?: boolean };
    if (serializable || !authenticator.hasOnlyCertificate(call)) handle(call, done);
    else attempt(call, done);
  };
}

/** Waits until the node has applied every acknowledged entry, or until the request timeout. */
function catchUp({ host, node }: RetryParts, call: Call, done: (isCurrent: boolean) => void): void {
  const { loop, retryMs: intervalMs } = host;
  let state: "idle" | "reading" | "current" = "idle";
  const isOver = (): boolean => {
    if (state === "current" || call.cancelled) return true;
    if (state === "reading") return false;
    state = "reading";
    node.read(({ kind }) => {
      state = kind === "ready" ? "current" : "idle";
    });
    return false;
  };
  pollUntil(loop, { intervalMs, deadlineMs: loop.nowMs() + host.requestTimeoutMs() }, isOver, done);
}
