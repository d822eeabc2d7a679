/** Calls a peer's RaftService.Exchange with the Connect client for the generated service. */
import { createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { OUTCOME_HEADER } from "@raftarium/grpc";
import { RaftService } from "@raftarium/protocol/raft";
import { Status } from "@raftarium/protocol/rpc";
import type { ClientCall, ClientCallEvents, DialedConnection } from "../call.ts";
import { FRAME_BYTES_MAX } from "../exchange.ts";
import { FrameQueue, receiveFrames } from "./frames.ts";

export function callExchange(connection: DialedConnection, events: ClientCallEvents): ClientCall {
  const transport = createGrpcTransport({
    baseUrl: connection.origin,
    readMaxBytes: FRAME_BYTES_MAX,
    acceptCompression: [],
    // The dialer owns the connection, because it decides on TLS, pings and reconnecting.
    sessionManager: {
      authority: connection.origin,
      request: async (method, path, headers) =>
        connection.request({ ...headers, ":method": method, ":path": path }),
      notifyResponseByteRead() {},
    },
  });
  const client = createClient(RaftService, transport);

  const requests = new FrameQueue();
  const responses = client.exchange(requests.messages());
  void receiveFrames(responses, events).then((error) => {
    requests.end();
    if (error === null) events.onEnd(Status.OK, "", false);
    else
      events.onEnd(error.code, error.rawMessage, error.metadata.get(OUTCOME_HEADER) === "failed");
  });
  return requests;
}
