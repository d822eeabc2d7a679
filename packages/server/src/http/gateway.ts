/** The node's HTTP API: etcd's JSON gateway, and its health, metrics and version endpoints. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { Status } from "@raftarium/protocol/rpc";
import { StatusError, requestIdentityOf, type JsonCalls } from "@raftarium/grpc";
import { API_VERSION } from "@raftarium/services";
import type { Metrics } from "../telemetry/metrics.ts";
import { rejectionReasonOf } from "./origin-guard.ts";
import { readBody } from "./request-body.ts";
import { healthCheckOf, type HealthDependencies } from "./health.ts";

const NOT_FOUND_TEXT = "404 page not found\n";

const MONITORING_PATH = /^\/(metrics|health|livez|readyz)(\/|$)/;

export interface GatewayOptions extends HealthDependencies {
  readonly calls: JsonCalls;
  readonly metrics: () => Promise<Pick<Metrics, "text">>;
  /** Returns true if a host name is known to belong to a node of this cluster. */
  readonly isOwnName: (name: string) => boolean;
}

export class Gateway {
  readonly #options: GatewayOptions;

  constructor(options: GatewayOptions) {
    this.#options = options;
  }

  readonly handle = (request: IncomingMessage, response: ServerResponse): void => {
    if (!this.#admit(request, response)) return;
    readBody(request, response, this.#options.calls.budget, (body) => {
      const url = URL.parse(request.url ?? "/", "http://node");
      if (url === null) return sendText(response, 404, NOT_FOUND_TEXT);
      // etcd used the prefix `/v3beta/` before version 3.4, and still accepts it.
      const pathname = url.pathname.replace(/^\/v3beta\//, "/v3/");
      if (!pathname.startsWith("/v3/")) this.#serveEndpoint(url, request, response);
      else if (body instanceof StatusError) sendError(response, 429, body.code, body.details);
      else this.#call(pathname, body, request, response);
    });
  };

  /** Serves the metrics port. That port has no TLS or authentication, so it must not expose the API. */
  readonly handleMonitoring = (request: IncomingMessage, response: ServerResponse): void => {
    if (!this.#admit(request, response)) return;
    request.resume();
    const url = URL.parse(request.url ?? "/", "http://node");
    if (url !== null && MONITORING_PATH.test(url.pathname))
      this.#serveEndpoint(url, request, response);
    else sendText(response, 404, "expected GET /metrics, /health, /livez or /readyz\n");
  };

  /** Returns false, after responding with 403, if the request comes from a web page. */
  #admit(request: IncomingMessage, response: ServerResponse): boolean {
    response.setHeader("x-content-type-options", "nosniff");
    // Over TLS, the client has already checked the host name against the node's certificate.
    const isSecure = requestIdentityOf(request).serverName !== null;
    const isOwnName = isSecure ? () => true : this.#options.isOwnName;
    const reason = rejectionReasonOf(request, isOwnName);
    if (reason === null) return true;
    request.resume();
    sendError(response, 403, Status.PERMISSION_DENIED, reason);
    return false;
  }

  #serveEndpoint(url: URL, request: IncomingMessage, response: ServerResponse): void {
    this.#respondToEndpoint(url.pathname, url.searchParams, request, response).catch(
      (error: unknown) => sendText(response, 500, `${String(error)}\n`),
    );
  }

  #call(path: string, body: Buffer, request: IncomingMessage, response: ServerResponse): void {
    const { calls } = this.#options;
    if (!calls.has(path)) sendError(response, 404, Status.NOT_FOUND, "Not Found");
    else if (request.method === "POST") calls.answer(path, body, request, response);
    else sendError(response, 501, Status.UNIMPLEMENTED, "Method Not Allowed");
  }

  async #respondToEndpoint(
    path: string,
    query: URLSearchParams,
    { method }: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const versions = { etcdserver: API_VERSION, etcdcluster: API_VERSION, storage: API_VERSION };
    const checkHealth = healthCheckOf(path);
    // As in etcd, only the metrics are served for every method.
    if (path === "/metrics") {
      const metrics = await this.#options.metrics();
      // Benchmarks pass a Unix time in milliseconds, to get the stalls of one case.
      const sinceMs = Number(query.get("stalls_since"));
      const { type, text } = await metrics.text(sinceMs > 0 ? Date.now() - sinceMs : undefined);
      send(response, 200, type, text);
    } else if (checkHealth === null && path !== "/version") sendText(response, 404, NOT_FOUND_TEXT);
    else if (method !== "GET") {
      response.setHeader("allow", "GET");
      sendText(response, 405, "Method Not Allowed\n");
    } else if (checkHealth === null) sendJson(response, 200, versions);
    else {
      const { healthy, text } = await checkHealth(query, this.#options);
      sendText(response, healthy ? 200 : 503, text);
    }
  }
}

function sendError(response: ServerResponse, status: number, code: Status, message: string): void {
  sendJson(response, status, { code, message });
}

function sendJson(response: ServerResponse, status: number, value: object): void {
  send(response, status, "application/json", JSON.stringify(value));
}

function sendText(response: ServerResponse, status: number, text: string): void {
  send(response, status, "text/plain; charset=utf-8", text);
}

function send(response: ServerResponse, status: number, type: string, text: string): void {
  const length = Buffer.byteLength(text);
  response.writeHead(status, { "content-type": type, "content-length": length }).end(text);
}
