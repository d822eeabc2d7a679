/**
 * Gives the requests that nodes relay to each other, and their responses, the injected delay of
 * their link. As with Raft's messages, the receiver waits.
 */
import type { DescService } from "@bufbuild/protobuf";
import { toStatusError } from "@raftarium/grpc";
import type { NodeId } from "@raftarium/node";
import { FORWARDED_HEADER } from "@raftarium/protocol/headers";
import { handlerOf, type AnyHandler, type ServiceHandlers } from "@raftarium/protocol/rpc";
import type { ServiceHost } from "@raftarium/services";

/** Calls `deliver` after the delay of the link from `source`, or at once if it has none. */
export type AfterLinkDelay = (
  kind: "request" | "response",
  source: NodeId,
  deliver: () => void,
) => void;

/**
 * Delays the requests from other nodes. A handler sees a request only on arrival, so this node
 * cannot time it out and report a failure while it is on its way.
 */
export function withDelayedRequests<S extends DescService>(
  service: S,
  handlers: ServiceHandlers<S>,
  afterDelay: AfterLinkDelay | undefined,
): ServiceHandlers<S> {
  if (afterDelay === undefined) return handlers;
  const delayed =
    (handle: AnyHandler): AnyHandler =>
    (call, done) => {
      const source = call.caller.header(FORWARDED_HEADER);
      if (source === undefined) return handle(call, done);
      afterDelay("request", Number(source), () => {
        try {
          handle(call, done);
        } catch (error) {
          done(toStatusError(error));
        }
      });
    };
  const entries = service.methods
    .filter(({ methodKind }) => methodKind === "unary")
    .map((method) => [method.localName, delayed(handlerOf(handlers, method))] as const);
  return { ...handlers, ...Object.fromEntries(entries) };
}

/** Delays the responses from other nodes, on the peer stream and in separate calls. */
export function withDelayedResponses(
  host: ServiceHost,
  afterDelay: AfterLinkDelay | undefined,
): ServiceHost {
  if (afterDelay === undefined) return host;
  const delayed =
    <Result>(peerId: NodeId, done: (result: Result) => void) =>
    (result: Result): void =>
      afterDelay("response", peerId, () => done(result));
  return {
    ...host,
    sendToPeer: (peerId, request, done) =>
      host.sendToPeer?.(peerId, request, delayed(peerId, done)) === true,
    connectToPeer(peerId, address) {
      const channel = host.connectToPeer(peerId, address);
      if (channel === null) return null;
      return {
        get isClosed(): boolean {
          return channel.isClosed;
        },
        whenReady: (done) => channel.whenReady(done),
        call: (request, done) => channel.call(request, delayed(peerId, done)),
        close: () => channel.close(),
      };
    },
  };
}
