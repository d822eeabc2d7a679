/**
 * Listens on `localhost` or on a given address. Browsers resolve `localhost` to either 127.0.0.1 or
 * ::1, so the port is bound on both. Otherwise the printed URL could reach another program.
 */
import { once } from "node:events";
import type { Server as PlainServer } from "node:http";
import type { Server as SecureServer } from "node:https";
import { createServer, type Server as NetServer } from "node:net";
import { bracketHost, toListenHost } from "@raftarium/server/base/address";
import { listen, portProblem } from "@raftarium/supervisor";

type Server = PlainServer | SecureServer;

/**
 * A browser sends the cookies of all ports of a host, so those of other local programs can exceed
 * Node.js's default of 16 KiB. Browsers keep up to 180 cookies of 4 KiB for a host.
 */
export const WEB_SERVER_OPTIONS = { maxHeaderSize: 1024 * 1024 } as const;

export interface HttpListener {
  readonly port: number;
  /** Closes the listener and all its connections. */
  readonly close: () => Promise<void>;
}

/** Listens on 127.0.0.1 and ::1. Port 0 picks a free port. Rejects if the port is unavailable. */
export async function listenOnLocalhost(
  server: Server,
  requestedPort: number,
): Promise<HttpListener> {
  for (;;) {
    const { port } = await listenOnAddress(server, requestedPort, "127.0.0.1");
    // The IPv6 listener passes its connections to the same HTTP server.
    const ipv6Listener = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
      server.emit("connection", socket);
    });
    const close = () => closeAll(server, ipv6Listener);
    try {
      await listen(ipv6Listener, port, "::1");
      return { port, close };
    } catch (error) {
      // Any error other than EADDRINUSE means that IPv6 is unavailable, so no other program has the
      // port on ::1.
      if (!(error instanceof Error && "code" in error && error.code === "EADDRINUSE")) {
        return { port, close };
      }
      await close();
      if (requestedPort !== 0) throw listenError(port, error, "::1");
    }
  }
}

/**
 * Listens on one address, or on all interfaces for 0.0.0.0 and ::. Rejects if the port is
 * unavailable.
 */
export async function listenOnAddress(
  server: Server,
  requestedPort: number,
  host: string,
): Promise<HttpListener> {
  const port = await listen(server, requestedPort, toListenHost(host)).catch((error: unknown) => {
    throw listenError(requestedPort, error, host);
  });
  return { port, close: () => closeAll(server) };
}

function listenError(port: number, error: unknown, host: string): Error {
  const message = portProblem(
    port,
    "the web UI",
    "choose another with --port",
    error,
    bracketHost(host),
  );
  return new Error(message, { cause: error });
}

async function closeAll(server: Server, ...others: readonly NetServer[]): Promise<void> {
  const closed = [server, ...others].map((each) => once(each.close(), "close"));
  server.closeAllConnections();
  await Promise.all(closed);
}
