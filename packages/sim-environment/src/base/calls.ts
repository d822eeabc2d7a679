/** The interfaces between simulated clients and the servers of simulated nodes. */
import type { DescMethod } from "@bufbuild/protobuf";
import type { HeaderMap } from "@raftarium/protocol/rpc";
import type { ForwardedCalls, NodeServices, ServiceHost } from "@raftarium/services";
import type { AttemptError } from "@raftarium/client-core";

export interface CallRequest {
  readonly method: DescMethod;
  /** The request, unless the method takes a stream of requests. */
  readonly message?: object;
  readonly headers?: HeaderMap | undefined;
  /** The timeout that gRPC sends with the call. Defaults to none. */
  readonly timeoutMs?: number;
  /** Identifies the connection. */
  readonly peer: string;
  /** The name under which observers see the client, if they do. */
  readonly name?: string | undefined;
}

export interface CallListener<Response = never> {
  /** Receives a response, which counts as unread until `onRead` is called. */
  response(message: Response, onRead: () => void): void;
  /** Receives the call's status, which is null for OK. The client must then cancel the call. */
  end(error: AttemptError | null): void;
}

export interface OpenCall {
  /** Sends the next request of a stream, or ends the requests with null. */
  send(message: object | null): void;
  cancel(): void;
}

/** Opens a call without latency. Returns null if the node refuses the connection. */
export type Dial = (
  nodeId: number,
  request: CallRequest,
  listener: CallListener,
) => OpenCall | null;

/** The production clock of a node, which sleeps until a timer is due. */
export interface SleepingClock {
  catchUp(): void;
  reconsider(): void;
  setRate(rate: number): void;
}

/** The real services of one incarnation of a node. */
export interface NodeServer {
  readonly host: ServiceHost;
  readonly services: NodeServices;
  readonly forwarded: ForwardedCalls;
  /** Null if the process delivers each tick itself. */
  readonly clock: SleepingClock | null;
  open(request: CallRequest, listener: CallListener): OpenCall;
  /** Tells the services that cluster time has advanced. */
  tick(): void;
}
