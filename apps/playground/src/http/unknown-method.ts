/** Answers the RPCs that the gateway does not serve with the code `unimplemented`. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { Code } from "@connectrpc/connect";

const METHOD_PATH = /^\/([\w.]+\/\w+)(\?|$)/;

/** Returns false, without responding, if the request is not an RPC. */
export function handleUnknownMethod(request: IncomingMessage, response: ServerResponse): boolean {
  const name = METHOD_PATH.exec(request.url ?? "")?.[1];
  if (request.method !== "POST" || name === undefined) return false;
  const message =
    `the playground's port does not serve ${name}; check the name, or call a node's own port, ` +
    "which serves all of etcd's services";
  const type = request.headers["content-type"] ?? "";
  request.resume();
  if (type.startsWith("application/grpc-web")) {
    const status = {
      "grpc-status": Code.Unimplemented,
      "grpc-message": encodeURIComponent(message),
    };
    response.writeHead(200, { "content-type": type, ...status }).end();
  } else {
    // A streaming Connect client ignores the body, and derives the code from the status 404.
    response.writeHead(404, { "content-type": "application/json" });
    response.end(JSON.stringify({ code: "unimplemented", message }));
  }
  return true;
}
