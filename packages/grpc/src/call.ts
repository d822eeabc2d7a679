/** The `Call` interface, and handlers that use promises. */
import { toRpcError, type Call, type UnaryHandler } from "@raftarium/protocol/rpc";

export * from "@raftarium/protocol/rpc";

/** Makes a unary handler from a function that returns the response or a promise of it. */
export function unaryHandler<Request, Response>(
  respond: (request: Request, call: Call<Request>) => Response | Promise<Response>,
): UnaryHandler<Request, Response> {
  return (call, done) => {
    void (async () => respond(call.request, call))().then(
      (response) => done(null, response),
      (error: unknown) => done(toRpcError(error)),
    );
  };
}
