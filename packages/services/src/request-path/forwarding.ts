/**
 * Forwards a client's write from a follower to the leader, at most once. The write is sent only on
 * an established connection, and is retried only if it is certain that the leader did not process
 * it.
 */
import type { Message } from "@bufbuild/protobuf";
import { Status, encodeRequest, pathOf, type RpcError } from "@raftarium/protocol/rpc";
import { classifyPeer, endpointsOf, isForeign } from "@raftarium/node";
import type { ForwardFailure, RoutedWrite } from "./dispatcher.ts";
import type { LogIndex, NodeApi, NodeId } from "@raftarium/node";
import {
  adviceOf,
  indeterminateErrorOf,
  failed,
  failureOf,
  outcomeOf,
  reasonOf,
  unknown,
} from "../base/errors.ts";
import type { ServiceHost } from "./host.ts";
import {
  FORWARDED_HEADER,
  LEADER_IDS_HEADER,
  LOG_INDEX_HEADER,
  TIMEOUT_HEADER,
} from "@raftarium/protocol/headers";
import { errorOfResponse, type PeerChannel, type PeerResult } from "./peer-ports.ts";
import type { Rpc } from "./request.ts";

type ForwardingNode = Pick<NodeApi<unknown>, "addressOf" | "senderTo">;
type OnFailure = (failure: ForwardFailure<RpcError>) => void;

/** Returns the time left until the request's deadline, in milliseconds. */
function remainingMsOf({ deadlineMs, requests }: Rpc): number {
  return Math.max(1, Math.ceil(deadlineMs - requests.nowMs()));
}

/** Returns true if a write was forwarded to this node, but was meant for another process. */
export function isMisdirected({ call, requests }: Rpc, node: ForwardingNode): boolean {
  const ids = call.caller.header(LEADER_IDS_HEADER);
  if (ids === undefined) return false;
  const [clusterId = 0, targetDirectoryId = 0] = ids.split(" ").map(Number);
  const own = node.senderTo(requests.host.nodeId);
  return isForeign(classifyPeer({ clusterId, targetDirectoryId }, own));
}

export class Forwarder {
  readonly #host: ServiceHost;
  readonly #node: ForwardingNode;
  readonly #onAcknowledged: (index: LogIndex) => void;
  /** The connections to other nodes, by address. */
  readonly #connections = new Map<string, PeerChannel>();
  /** The last failure to connect, which is reused because each retry needs one. */
  #connectError: RpcError | null = null;

  /** @param onAcknowledged receives the log index of each successful write, or 0 if the leader sent none */
  constructor(host: ServiceHost, node: ForwardingNode, onAcknowledged: (index: LogIndex) => void) {
    this.#onAcknowledged = onAcknowledged;
    this.#host = host;
    this.#node = node;
  }

  /**
   * Forwards a write. `onFailure` is called at most once, if the write does not get a successful
   * response.
   */
  forward(
    { request, ownCall }: RoutedWrite<RpcError, Rpc>,
    leaderId: NodeId,
    onFailure: OnFailure,
  ): void {
    if (!ownCall && this.#forwardOnStream(request, leaderId, onFailure)) return;
    const endpoint = this.#endpointOf(leaderId);
    const connection = endpoint === null ? null : this.#connectionTo(leaderId, endpoint);
    if (connection === null) return onFailure(this.#cannotConnect(leaderId));
    const proceed = (isReady: boolean): void => {
      if (request.over) return;
      if (isReady) this.#send(connection, request, leaderId, onFailure);
      else onFailure(this.#cannotConnect(leaderId));
    };
    // After a failover, thousands of requests may wait for the same connection.
    connection.whenReady((isReady) =>
      request.requests.scheduler.nowOrLater(() => proceed(isReady)),
    );
  }

  #cannotConnect(leaderId: NodeId): ForwardFailure<RpcError> {
    // A header must be printable ASCII, and a member's entry in the log may not be.
    const address = this.#node.addressOf(leaderId)?.replace(/[^ -~]/g, "?");
    if (!address) return notSent();
    const advice =
      `node ${this.#host.nodeId} cannot connect to its leader, node ${leaderId}, at ${address}; ` +
      "check that the leader runs, and that no firewall blocks this address";
    if (this.#connectError === null || adviceOf(this.#connectError) !== advice) {
      const { code, details } = failureOf("no-leader");
      this.#connectError = failed(code, details, undefined, advice);
    }
    return notSent(this.#connectError);
  }

  /** Any server at the leader's address could acknowledge a write, so a handshake must precede it. */
  #endpointOf(leaderId: NodeId): string | null {
    const { memberEndpointOf } = this.#host;
    if (memberEndpointOf !== undefined) return memberEndpointOf(leaderId);
    // A removed member's address is the empty string.
    return endpointsOf(this.#node.addressOf(leaderId) ?? "")[0] || null;
  }

  /**
   * Gracefully closes the connections to a node that became unreachable, so that the next request
   * opens a new connection.
   */
  unreachable(nodeId: NodeId): void {
    for (const endpoint of endpointsOf(this.#node.addressOf(nodeId) ?? "")) {
      // Requests that are in flight on the old connection can still complete.
      this.#connections.get(endpoint)?.close();
    }
  }

  close(): void {
    for (const connection of this.#connections.values()) connection.close();
  }

  /** Forwards a write on the existing peer stream. Returns false if it could not be sent. */
  #forwardOnStream(request: Rpc, leaderId: NodeId, onFailure: OnFailure): boolean {
    const { sendToPeer, isCut } = this.#host;
    if (sendToPeer === undefined) return false;
    const forwarded = {
      method: pathOf(request.method),
      message: encodeRequest(request.method.input, request.call.request as Message),
      patienceMs: remainingMsOf(request),
      headers: request.forwardingHeaders(),
    };
    const sent = sendToPeer(leaderId, forwarded, (response) => {
      // A cut link drops the response, so the request will time out.
      if (request.finished || isCut?.(leaderId) === true) return;
      if (response === null)
        return onFailure(indeterminate(indeterminateErrorOf("connection-lost")));
      if (response.code !== Status.OK) return onFailure(failureOfError(errorOfResponse(response)));
      this.#onAcknowledged(response.logIndex ?? 0);
      request.succeed(response.message);
    });
    if (sent) request.forwarded(leaderId);
    return sent;
  }

  #send(connection: PeerChannel, request: Rpc, leaderId: NodeId, onFailure: OnFailure): void {
    const { clusterId, targetDirectoryId } = this.#node.senderTo(leaderId);
    const headers: Record<string, string> = {
      [FORWARDED_HEADER]: String(this.#host.nodeId),
      // The endpoint's name may lead to another host than it did for the handshake.
      [LEADER_IDS_HEADER]: `${clusterId} ${targetDirectoryId}`,
    };
    for (const { name, value } of request.forwardingHeaders()) headers[name] = value;
    const leftMs = remainingMsOf(request);
    // A gRPC deadline would expire while cluster time is frozen, so send the timeout as a header
    // instead.
    const mayFreeze = this.#host.frozen !== undefined;
    if (mayFreeze) headers[TIMEOUT_HEADER] = String(leftMs);
    request.forwarded(leaderId);
    const call = {
      path: pathOf(request.method),
      message: encodeRequest(request.method.input, request.call.request as Message),
      headers,
      timeoutMs: mayFreeze ? undefined : leftMs,
    };
    connection.call(call, (result) => {
      // A cut link drops the response, so the request will time out.
      if (request.finished || this.#host.isCut?.(leaderId) === true) return;
      if (result.kind !== "response") {
        const failure = failureOfCall(result);
        // The name may lead to another host by now, so a retry needs a new connection.
        if (failure.isRetryable) connection.close();
        return onFailure(failure);
      }
      this.#onAcknowledged(Number(result.trailers[LOG_INDEX_HEADER]) || 0);
      // The leader has already put this node's id in the response header, so the response is
      // relayed without being decoded.
      request.succeed(result.message);
    });
  }

  #connectionTo(leaderId: NodeId, address: string): PeerChannel | null {
    const known = this.#connections.get(address);
    if (known?.isClosed === false) return known;
    const connection = this.#host.connectToPeer(leaderId, address);
    if (connection !== null) this.#connections.set(address, connection);
    return connection;
  }
}

function failureOfCall(
  result: Exclude<PeerResult, { kind: "response" }>,
): ForwardFailure<RpcError> {
  if (result.kind === "error") return failureOfError(result.error);
  return result.kind === "unprocessed"
    ? notSent()
    : indeterminate(indeterminateErrorOf(result.kind));
}

/** Classifies the leader's error as a definite failure or an indeterminate outcome. */
function failureOfError(error: RpcError): ForwardFailure<RpcError> {
  const { code, details } = error;
  const outcome = outcomeOf(error);
  const reason = reasonOf(error);
  if (outcome === "failed") {
    const failure = failed(code, details, reason, adviceOf(error));
    return { outcome, failure, isRetryable: code === Status.UNAVAILABLE };
  }
  if (code === Status.DEADLINE_EXCEEDED) return indeterminate(indeterminateErrorOf("timed-out"));
  return indeterminate(
    outcome === null ? indeterminateErrorOf("connection-lost") : unknown(details, code, reason),
  );
}

function indeterminate(failure: RpcError): ForwardFailure<RpcError> {
  return { outcome: "unknown", failure, isRetryable: false };
}

function notSent(failure = failureOf("no-leader")): ForwardFailure<RpcError> {
  return { outcome: "failed", failure, isRetryable: true };
}
