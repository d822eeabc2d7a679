/**
 * The connection to one run of a node's process: observations come in, and control calls go out. It
 * ends with the process; the next process gets a new one.
 */
import { createClient, type Interceptor } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { NodeConnection } from "@raftarium/client/node-connection";
import type { Observation } from "@raftarium/observer";
import { observationFromWire } from "@raftarium/protocol";
import { NodeControlService } from "@raftarium/protocol/control";
import { Auth } from "@raftarium/protocol/etcd";
import { ATTACH_HEADER, PLAYGROUND_AGENT } from "@raftarium/protocol/headers";
import { ObserverService } from "@raftarium/protocol/observer";
import type { CertificateFiles } from "@raftarium/grpc/tls";
import type { UserLogin } from "../attached/user-login.ts";
import { sleep } from "../base/clock.ts";
import { asOperator } from "../base/operator.ts";

/** A stream that broke while its process lives is opened again after this. */
const REOPEN_MS = 100;
/** A node on this machine answers at once, or it is paused, or stuck. */
const CONTROL_MS_MAX = 5_000;

export type NodeLink = ReturnType<typeof openNodeLink>;

export interface LinkOptions {
  /** The node asks its watchers for it; left out: for none. */
  readonly token?: string | undefined;
  /** The user of requests while auth is enabled. */
  readonly login?: UserLogin | undefined;
  /** Left out: without TLS. */
  readonly certificates?: CertificateFiles | undefined;
  /** False: it is not one of ours, and has no stream of observations. */
  readonly isObserved?: boolean;
  /** Sees each call that goes there. */
  readonly interceptor?: Interceptor;
  /** The stream has ended; it is opened again. */
  readonly onEnd?: () => void;
}

/** @param address host:port */
export function openNodeLink(
  nodeId: number,
  address: string,
  onObservations: (observations: readonly Observation[]) => void,
  options?: LinkOptions,
) {
  const certificates = options?.certificates ?? null;
  const baseUrl = `${certificates === null ? "http" : "https"}://${address}`;
  // There are no pings, because a paused node answers none. Its process shows whether it is alive.
  const sessionManager = new NodeConnection(baseUrl, { certificates });
  const common = [showing(options), passingOn];
  const auth = createClient(
    Auth,
    createGrpcTransport({ baseUrl, sessionManager, interceptors: common }),
  );
  const asUser = options?.login?.interceptor((user, signal) => auth.authenticate(user, { signal }));
  const interceptors = [options?.interceptor ?? [], asUser ?? [], common].flat();
  const way = { baseUrl, sessionManager, interceptors };
  const transport = createGrpcTransport(way);
  const control = createClient(
    NodeControlService,
    createGrpcTransport({ ...way, defaultTimeoutMs: CONTROL_MS_MAX }),
  );
  const closed = new AbortController();

  async function follow(): Promise<void> {
    const observer = createClient(ObserverService, transport);
    while (!closed.signal.aborted) {
      try {
        for await (const { observations } of observer.observe({}, { signal: closed.signal })) {
          onObservations(observations.map(observationFromWire));
        }
      } catch {
        // The process ended, or the stream is opened again below.
      }
      if (closed.signal.aborted) return;
      options?.onEnd?.();
      await sleep(REOPEN_MS);
    }
  }

  if (options?.isObserved !== false) void follow();
  return {
    nodeId,
    control,
    /** For the other services of the node. */
    transport,
    close() {
      closed.abort();
      sessionManager.close();
    },
  };
}

const passingOn: Interceptor = (next) => (request) => {
  request.header.set("user-agent", PLAYGROUND_AGENT);
  return next(request);
};

/** Who we are, to a node of ours (`undefined`) or of others. */
function showing(options: LinkOptions | undefined): Interceptor {
  if (options === undefined) return asOperator;
  return (next) => (request) => {
    if (options.token !== undefined) request.header.set(ATTACH_HEADER, options.token);
    return next(request);
  };
}
