/** The agent's HTTP server, which implements the process control RPCs of PlaygroundService. */
import { createServer as createPlainServer, type IncomingMessage } from "node:http";
import { createServer as createTlsServer, type Server } from "node:https";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { printLine } from "@raftarium/system";
import { healths } from "@raftarium/protocol";
import { PlaygroundService } from "@raftarium/protocol/playground";
import { CertificateFiles, type TlsFiles } from "@raftarium/grpc/tls";
import type { Supervisor } from "@raftarium/supervisor";
import { TCP_KEEP_ALIVE } from "@raftarium/server/net/port";
import { checkOrigin } from "../http/origin-guard.ts";
import { listenOnAddress, type HttpListener } from "../http/localhost.ts";
import { mapErrorCodes } from "../base/errors.ts";
import { createAccessToken } from "../http/token.ts";
import type { AgentOptions } from "./options.ts";

/** Starts the agent's server. Rejects if the port is unavailable. */
export function startAgentServer(
  supervisor: Supervisor,
  { host, port, token, tls }: AgentOptions,
): Promise<HttpListener> {
  const server = tls === null ? createPlainServer(TCP_KEEP_ALIVE) : createRenewingServer(tls);
  const accessToken = token === null ? null : createAccessToken(tls !== null, token);
  const handle = connectNodeAdapter({
    routes: (router) => router.service(PlaygroundService, processHandlers(supervisor)),
    interceptors: [mapErrorCodes],
    grpc: false,
  });
  server.on("request", (request: IncomingMessage, response) => {
    const { headers } = request;
    // If a token is configured, it keeps third-party web pages out, because they cannot know it.
    // Otherwise the origin check does.
    const reason =
      accessToken === null ? checkOrigin(headers, port, null, true) : accessToken.check(headers);
    if (reason === null) return handle(request, response);
    response.writeHead(403, { "content-type": "text/plain; charset=utf-8" });
    response.end(`${reason}\n`);
  });
  return listenOnAddress(server, port, host);
}

const report = (text: string): void => printLine(process.stderr, text);

/** Creates an HTTPS server that reloads its certificate when the files change. */
function createRenewingServer(files: TlsFiles): Server {
  const certificate = new CertificateFiles(files, report);
  for (const warning of certificate.warnings) report(warning);
  const server = createTlsServer({ ...TCP_KEEP_ALIVE, ...certificate.texts });
  certificate.enableReload(server);
  return server;
}

const nodeHandler =
  (operation: (nodeId: number) => unknown) =>
  async ({ nodeId }: { readonly nodeId: bigint }): Promise<Record<string, never>> => {
    await operation(Number(nodeId));
    return {};
  };

function processHandlers(supervisor: Supervisor) {
  return {
    getCluster: () => ({
      nodes: supervisor.views().map(({ nodeId, address, pid, incarnation, health }) => ({
        id: BigInt(nodeId),
        address,
        pid,
        incarnation: BigInt(incarnation),
        health: healths.toWire(health),
      })),
    }),
    crashNode: nodeHandler((nodeId) => supervisor.crash(nodeId)),
    restartNode: nodeHandler((nodeId) => supervisor.start(nodeId)),
    pauseNode: nodeHandler((nodeId) => supervisor.pause(nodeId)),
    resumeNode: nodeHandler((nodeId) => supervisor.resume(nodeId)),
    stopNode: nodeHandler((nodeId) => supervisor.stop(nodeId)),
  };
}
