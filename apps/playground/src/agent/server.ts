/** The agent's port: PlaygroundService, as far as it is about processes. */
import { createServer as createPlainServer, type IncomingMessage } from "node:http";
import { createServer as createTlsServer, type Server } from "node:https";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { say } from "@raftarium/system";
import { healths } from "@raftarium/protocol";
import { PlaygroundService } from "@raftarium/protocol/playground";
import { CertificateFiles, type TlsFiles } from "@raftarium/grpc/tls";
import type { Supervisor } from "@raftarium/supervisor";
import { TCP_KEEP_ALIVE } from "@raftarium/server/net/port";
import { refusal } from "../http/origin-guard.ts";
import { listenOnAddress, type Listening } from "../http/localhost.ts";
import { explainErrors } from "../base/errors.ts";
import { createToken } from "../http/token.ts";
import type { AgentOptions } from "./options.ts";

/** Rejects with a sentence if the port can't be had. */
export function serve(
  supervisor: Supervisor,
  { host, port, token, tls }: AgentOptions,
): Promise<Listening> {
  const server = tls === null ? createPlainServer(TCP_KEEP_ALIVE) : createRenewingServer(tls);
  const known = token === null ? null : createToken(tls !== null, token);
  const handle = connectNodeAdapter({
    routes: (router) => router.service(PlaygroundService, processesOf(supervisor)),
    interceptors: [explainErrors],
    grpc: false,
  });
  server.on("request", (request: IncomingMessage, response) => {
    const { headers } = request;
    // No page of somebody else's has the token; without one it must not reach this machine.
    const reason = known === null ? refusal(headers, port) : known.refusal(headers);
    if (reason === null) return handle(request, response);
    response.writeHead(403, { "content-type": "text/plain; charset=utf-8" });
    response.end(`${reason}\n`);
  });
  return listenOnAddress(server, port, host);
}

const report = (text: string): void => say(process.stderr, text);

/** Creates an HTTPS server that reloads its certificate when the files change. */
function createRenewingServer(files: TlsFiles): Server {
  const certificate = new CertificateFiles(files, report);
  for (const warning of certificate.warnings) report(warning);
  const server = createTlsServer({ ...TCP_KEEP_ALIVE, ...certificate.texts });
  certificate.renewIn(server);
  return server;
}

const onNode =
  (act: (nodeId: number) => unknown) =>
  async ({ nodeId }: { readonly nodeId: bigint }): Promise<Record<string, never>> => {
    await act(Number(nodeId));
    return {};
  };

function processesOf(supervisor: Supervisor) {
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
    crashNode: onNode((nodeId) => supervisor.crash(nodeId)),
    restartNode: onNode((nodeId) => supervisor.start(nodeId)),
    pauseNode: onNode((nodeId) => supervisor.pause(nodeId)),
    resumeNode: onNode((nodeId) => supervisor.resume(nodeId)),
    stopNode: onNode((nodeId) => supervisor.stop(nodeId)),
  };
}
