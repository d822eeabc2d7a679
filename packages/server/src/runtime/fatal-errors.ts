/**
 * Handles uncaught errors. Disk failures and bugs exit the process, while network errors do not.
 */
import type { Log } from "../base/logger.ts";

/**
 * The error codes of sockets and streams. EMFILE and ENFILE are not listed, because they count as
 * network errors only if the failed system call is `accept`.
 */
const NETWORK_CODES: ReadonlySet<unknown> = new Set(
  [
    ["ECONNRESET", "ECONNREFUSED", "ECONNABORTED", "EPIPE", "ETIMEDOUT", "ENOTCONN", "ESHUTDOWN"],
    ["EHOSTUNREACH", "EHOSTDOWN", "ENETUNREACH", "ENETDOWN", "ENETRESET", "EADDRNOTAVAIL"],
    ["ERR_STREAM_WRITE_AFTER_END", "ERR_STREAM_DESTROYED", "ERR_STREAM_PREMATURE_CLOSE"],
  ].flat(),
);
const NETWORK_CALLS: ReadonlySet<unknown> = new Set(["accept", "connect", "getaddrinfo"]);

/**
 * Returns true for an error of a socket, a stream or an HTTP/2 session. Node.js and grpc-js fail to
 * catch some of these if they arrive late. Such an error affects one connection, and does not
 * indicate a problem with this node.
 */
export function isNetworkError(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const { code, syscall } = error as NodeJS.ErrnoException;
  return (
    NETWORK_CODES.has(code) || NETWORK_CALLS.has(syscall) || code?.startsWith("ERR_HTTP2_") === true
  );
}

/**
 * Exits with code 70 on an uncaught error, because the node's behavior is undefined after a broken
 * invariant.
 */
export function exitOnFatalErrors(log: Log): void {
  const onError = (error: unknown): void => {
    if (isNetworkError(error)) {
      log.error({ err: error }, "a connection failed unexpectedly; the node keeps running");
      return;
    }
    log.fatal({ err: error }, error instanceof Error ? error.message : String(error));
    process.exit(70);
  };
  process.on("uncaughtException", onError);
  process.on("unhandledRejection", onError);
}
