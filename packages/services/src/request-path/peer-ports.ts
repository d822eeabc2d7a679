/** The two ways in which a node sends a request to another: on the peer stream, or as a call. */
import type { NodeId } from "@raftarium/node";
import type { ForwardedRequest, ForwardedResponse } from "@raftarium/protocol";
import { RpcError, type HeaderMap, type Status } from "@raftarium/protocol/rpc";

/**
 * Sends a request on the peer stream, or returns false if it cannot. `done` receives null if the
 * stream breaks before the response arrives.
 */
export type SendToPeer = (
  peerId: NodeId,
  request: Omit<ForwardedRequest, "id">,
  done: (response: ForwardedResponse | null) => void,
) => boolean;

/** Returns the error of a response whose code is not OK. */
export function errorOfResponse({ code, details, headers }: ForwardedResponse): RpcError {
  const trailers = Object.fromEntries(headers.map(({ name, value }) => [name, value]));
  return new RpcError(code as Status, details, trailers);
}

/** Sends the responses to the requests that arrived on a peer stream. */
export interface PeerResponder {
  /** Distinguishes the streams of one peer. */
  readonly streamId?: number;
  /** True once the stream is closed. */
  readonly over: boolean;
  add(response: ForwardedResponse, onSent?: () => void): void;
}

export interface PeerRequest {
  readonly path: string;
  readonly message: Uint8Array;
  readonly headers: Readonly<Record<string, string>>;
  readonly timeoutMs: number | undefined;
}

export type PeerResult =
  | { readonly kind: "response"; readonly message: Uint8Array; readonly trailers: HeaderMap }
  | { readonly kind: "error"; readonly error: RpcError }
  /** The peer did not process the request and never will. */
  | { readonly kind: "unprocessed" }
  /** The peer may have processed the request. */
  | { readonly kind: "timed-out" | "connection-lost" };

/** A connection for unary calls to another node. */
export interface PeerChannel {
  readonly isClosed: boolean;
  whenReady(done: (isReady: boolean) => void): void;
  call(request: PeerRequest, done: (result: PeerResult) => void): void;
  /** Closes the connection once its open calls have ended. */
  close(): void;
}
