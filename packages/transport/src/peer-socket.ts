/** Opens the socket of a peer stream or a relay. A peer's name may have several addresses. */
import { connect, isIP, type Socket } from "node:net";
import { explainTlsError, parseHost } from "@raftarium/grpc/tls";
import type { PeerSecurity } from "./peer-tls.ts";

export interface DialOptions {
  /**
   * The TCP connect timeout for each address, which excludes DNS resolution. Without it, TCP would
   * retry only after 1, 3, 7, … seconds.
   */
  readonly connectMs: number;
  /** Connects with TLS. If omitted, the connection uses plaintext. */
  readonly secure?: PeerSecurity["secure"] | undefined;
}

/** A long timeout would let a silent address use up the deadline of a request or a join. */
const NEXT_ADDRESS_MS_MAX = 500;

/**
 * Starts connecting to `address` (host:port), and tries the host's addresses one after another. The
 * socket emits an error if none of them accepts the connection in time.
 */
export function dialPeer(address: string, { connectMs, secure }: DialOptions): Socket {
  const target = {
    host: parseHost(address),
    port: Number(new URL(`http://${address}`).port || 80),
    noDelay: true,
    autoSelectFamily: true,
    autoSelectFamilyAttemptTimeout: Math.min(connectMs, NEXT_ADDRESS_MS_MAX),
  };
  const socket: Socket = secure?.(target) ?? connect(target);
  // Node.js has no timeout for the last address.
  let timeoutMs = 0;
  let timer: NodeJS.Timeout | undefined;
  const stopTimer = (): void => clearTimeout(timer);
  const expire = (): void =>
    void socket.destroy(new Error(`no answer from ${address} within ${timeoutMs} ms`));
  const addAddress = (): void => {
    stopTimer();
    timeoutMs += connectMs;
    if (!socket.destroyed) timer = setTimeout(expire, timeoutMs);
  };
  if (isIP(target.host) === 0) socket.on("lookup", addAddress);
  else addAddress();
  return socket.once("connect", stopTimer).on("error", stopTimer).once("close", stopTimer);
}

/** Returns a readable explanation of a connection error. */
export function explainConnectionError(
  error: Error,
  { host, hostname }: Pick<URL, "host" | "hostname">,
): string {
  // A stream error wraps the underlying connection error, which is more informative.
  if (error.cause instanceof Error) return explainConnectionError(error.cause, { host, hostname });
  // A name with several addresses has an error for each, and no message of its own.
  if (error instanceof AggregateError) {
    const explain = (each: Error): string => explainConnectionError(each, { host, hostname });
    return [...new Set((error.errors as Error[]).map(explain))].join("; ");
  }
  const { code } = error as NodeJS.ErrnoException;
  switch (code) {
    case "ECONNREFUSED":
      return `connection refused (${code}): nothing listens at ${host}`;
    case "ENOTFOUND":
    case "EAI_AGAIN":
      return `the name ${hostname} does not resolve (${code})`;
    case "EHOSTUNREACH":
    case "ENETUNREACH":
      return `there is no route to ${host} (${code})`;
    case undefined:
    default:
      return explainTlsError(error, `the node at ${host}`) ?? error.message;
  }
}
