/**
 * `localhost` is 127.0.0.1 and ::1, and a browser takes either: the page's port must be ours on both,
 * or the address that we print may show another program's page.
 */
import { once } from "node:events";
import type { Server as PlainServer } from "node:http";
import type { Server as SecureServer } from "node:https";
import { createServer, isIP, type Server as NetServer } from "node:net";
import { listen, portProblem } from "@raftarium/supervisor";

type Server = PlainServer | SecureServer;

export interface Listening {
  readonly port: number;
  /** Ends all connections, too. */
  readonly close: () => Promise<void>;
}

/** @param wantedPort 0: any. Rejects with a sentence if the port can't be had. */
export async function listenOnLocalhost(server: Server, wantedPort: number): Promise<Listening> {
  for (;;) {
    const { port } = await listenOnAddress(server, wantedPort, "127.0.0.1");
    // The same server, for whoever comes by the other address.
    const twin = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
      server.emit("connection", socket);
    });
    const close = () => closeAll(server, twin);
    try {
      await listen(twin, port, "::1");
      return { port, close };
    } catch (error) {
      // Another error than this means that there is no IPv6 here, and then nobody else has it.
      if (!(error instanceof Error && "code" in error && error.code === "EADDRINUSE")) {
        return { port, close };
      }
      await close();
      if (wantedPort !== 0) throw problem(port, error, "::1");
    }
  }
}

/** Beyond localhost: on this address of the machine's, or on all (0.0.0.0, ::). As above. */
export async function listenOnAddress(
  server: Server,
  wantedPort: number,
  host: string,
): Promise<Listening> {
  const port = await listen(server, wantedPort, host).catch((error: unknown) => {
    throw problem(wantedPort, error, host);
  });
  return { port, close: () => closeAll(server) };
}

function problem(port: number, error: unknown, host: string): Error {
  const address = isIP(host) === 6 ? `[${host}]` : host;
  const sentence = portProblem(port, "the page", "choose another with --port", error, address);
  return new Error(sentence, { cause: error });
}

async function closeAll(server: Server, ...others: readonly NetServer[]): Promise<void> {
  const closed = [server, ...others].map((each) => once(each.close(), "close"));
  server.closeAllConnections();
  await Promise.all(closed);
}
