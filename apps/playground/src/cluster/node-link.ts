/**
 * The connection to one incarnation of a node, which receives observations and sends control calls.
 * Each new process gets a new connection.
 */
import { createClient, type Interceptor } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { isImplicitRemote, refuseCredentials } from "@raftarium/client/credentials";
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
import { withOperatorKey } from "../base/operator.ts";

/** The delay before reopening an observation stream that broke. */
const REOPEN_MS = 100;
/** The timeout of control calls. A local node responds immediately unless it is paused or stuck. */
const CONTROL_MS_MAX = 5_000;

export type NodeLink = ReturnType<typeof openNodeLink>;

export interface LinkOptions {
  /** The node's `attach.token`, if it requires one. */
  readonly token?: string | undefined;
  /** The login used for requests while auth is enabled. */
  readonly login?: UserLogin | undefined;
  /** The TLS certificates. If omitted, the connection is plaintext. */
  readonly certificates?: CertificateFiles | undefined;
  /** True if credentials may cross the network without TLS. */
  readonly allowsPlainText?: boolean;
  /** False for an etcd member, which has no observation stream. */
  readonly isObserved?: boolean;
  /** An additional interceptor for every call to the node. */
  readonly interceptor?: Interceptor;
  /** Called when the observation stream ends, before it is reopened. */
  readonly onEnd?: () => void;
}

/** Connects to the node at `address` (host:port) and subscribes to its observations. */
export function openNodeLink(
  nodeId: number,
  address: string,
  onObservations: (observations: readonly Observation[]) => void,
  options?: LinkOptions,
) {
  const certificates = options?.certificates ?? null;
  const baseUrl = `${certificates === null ? "http" : "https"}://${address}`;
  // HTTP/2 pings are off, because a paused node would not acknowledge them. Liveness comes from the
  // process state.
  const sessionManager = new NodeConnection(baseUrl, { certificates });
  const common = [credentialsInterceptor(options), setUserAgent];
  // The gateway also forwards its own clients' logins and tokens.
  if (certificates === null && options?.allowsPlainText !== true && isImplicitRemote(address))
    common.push(refuseCredentials(address, "--cacert"));
  const auth = createClient(
    Auth,
    createGrpcTransport({ baseUrl, sessionManager, interceptors: common }),
  );
  const asUser = options?.login?.interceptor((user, signal) => auth.authenticate(user, { signal }));
  const interceptors = [options?.interceptor ?? [], asUser ?? [], common].flat();
  const transportOptions = { baseUrl, sessionManager, interceptors };
  const transport = createGrpcTransport(transportOptions);
  const control = createClient(
    NodeControlService,
    createGrpcTransport({ ...transportOptions, defaultTimeoutMs: CONTROL_MS_MAX }),
  );
  const closed = new AbortController();
  const observer = createClient(ObserverService, transport);
  let hasReported = false;

  async function streamObservations(): Promise<void> {
    while (!closed.signal.aborted) {
      try {
        for await (const { observations } of observer.observe({}, { signal: closed.signal })) {
          hasReported = true;
          onObservations(observations.map(observationFromWire));
        }
      } catch {
        // Ignore the error. If the process exited, the connection is closed, and otherwise the
        // stream is reopened below.
      }
      if (closed.signal.aborted) return;
      options?.onEnd?.();
      await sleep(REOPEN_MS);
    }
  }

  if (options?.isObserved !== false) void streamObservations();
  return {
    nodeId,
    control,
    /** The transport for calling the node's other services. */
    transport,
    /** Resolves once the node responds, or at once if it has reported since the last ping. */
    async ping(): Promise<void> {
      // If the call fails because the process has exited, let the supervisor report that first.
      if (!hasReported) await observer.getProcess({}).catch(() => sleep(REOPEN_MS));
      hasReported = false;
    },
    close() {
      closed.abort();
      sessionManager.close();
    },
  };
}

const setUserAgent: Interceptor = (next) => (request) => {
  request.header.set("user-agent", PLAYGROUND_AGENT);
  return next(request);
};

/**
 * Returns an interceptor that adds the operator key for a local node (no `options`), or else the
 * attach token.
 */
function credentialsInterceptor(options: LinkOptions | undefined): Interceptor {
  if (options === undefined) return withOperatorKey;
  return (next) => (request) => {
    if (options.token !== undefined) request.header.set(ATTACH_HEADER, options.token);
    return next(request);
  };
}
