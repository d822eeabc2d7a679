/** Makes calls whose timeouts and pauses follow a cluster's time, which can be slowed or frozen. */
import { Code, ConnectError, type Transport } from "@connectrpc/connect";
import { createCaller, onAbort, waitFor } from "@raftarium/client-core";
import type { CallEndpoint, Timers } from "@raftarium/client-core";
import type { KindCall } from "./calls.ts";
import { promiseOf } from "./coroutines.ts";
import { attemptErrorOf, copyAsFailed } from "./outcome.ts";

export { ScaledClock } from "./scaled-clock.ts";

export interface ClusterTimeEndpoint {
  readonly name: string;
  /** Returns the connection to the node. If it throws, the call moves on to another endpoint. */
  readonly connect: () => Transport;
}

/** Returns the library's function for unary calls, with its usual retries, on the given clock. */
export function createClusterTimeCall(
  endpoints: readonly ClusterTimeEndpoint[],
  timers: Timers,
): KindCall {
  const call = createCaller({
    endpoints: endpoints.map((endpoint) => toCallEndpoint(endpoint, timers)),
    timers,
    searchesForLeader: true,
    createController: () => new AbortController(),
  });
  return (method, request, kind, options) => promiseOf(call(method, request, kind, options));
}

function toCallEndpoint({ name, connect }: ClusterTimeEndpoint, timers: Timers): CallEndpoint {
  return {
    name,
    // There is nothing to wait for, because each attempt gets its own transport from `connect`.
    ready: () => waitFor((resolve) => resolve()),
    // A gRPC deadline would run in real time, so the attempt is canceled instead.
    unary: (method, request, { timeoutMs, headers, signal }) =>
      waitFor((resolve, reject) => {
        let transport: Transport;
        try {
          transport = connect();
        } catch (error) {
          const unsent = copyAsFailed(new ConnectError(String(error), Code.Unavailable));
          return reject(attemptErrorOf(unsent));
        }
        const attempt = new AbortController();
        const fail = (error: unknown): void => reject(attemptErrorOf(ConnectError.from(error)));
        const cancelTimeout = timers.after(timeoutMs, () => {
          fail(new ConnectError("the operation timed out", Code.DeadlineExceeded));
          attempt.abort();
        });
        const stopListening = onAbort([signal], () => attempt.abort());
        void transport
          .unary(method, attempt.signal, undefined, headers, request)
          .finally(cancelTimeout)
          .finally(stopListening)
          .then(({ message }) => resolve(message), fail);
      }),
  };
}
