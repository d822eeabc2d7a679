/**
 * What ends a node and what must not: failures of its own disk and its own bugs do, other machines
 * don't.
 */
import type { Log } from "../base/logger.ts";

/**
 * The system's error codes for connections. (EMFILE, ENFILE: no more connections can be accepted
 * now.)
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
 * An error of a socket, a stream or an HTTP/2 session. Node.js and grpc-js handle these, but not at
 * every late moment. One that slips through is the end of one connection, and says nothing about
 * this node.
 */
export function isOfTheNetwork(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const { code, syscall } = error as NodeJS.ErrnoException;
  return (
    NETWORK_CODES.has(code) || NETWORK_CALLS.has(syscall) || code?.startsWith("ERR_HTTP2_") === true
  );
}

/** After a broken invariant the process must end: what it would do next is unknown. */
export function endOnDefects(log: Log): void {
  const end = (error: unknown): void => {
    if (isOfTheNetwork(error)) {
      log.error({ err: error }, "a connection ended in an unexpected way; the node goes on");
      return;
    }
    log.fatal({ err: error }, error instanceof Error ? error.message : String(error));
    process.exit(70);
  };
  process.on("uncaughtException", end);
  process.on("unhandledRejection", end);
}
