/** Test peers: a transport and its gRPC server, running in this process on real sockets. */
import { Server } from "@grpc/grpc-js";
import type { Envelope } from "@raftarium/node";
import { bindGrpcServer } from "@raftarium/grpc/testing/servers";
import { onTestFinished } from "vitest";
import { SERVER_OPTIONS, createTransport } from "../index.ts";
import type { PeerTransport, Refusal, TransportOptions } from "../index.ts";

export interface Peer {
  readonly transport: PeerTransport;
  readonly address: string;
  readonly received: Envelope[];
  readonly refusals: Refusal[];
  readonly states: string[];
  readonly unreachable: number[];
  stop(): void;
}

/** Starts a peer that is stopped automatically when the test finishes. */
export async function startPeer(
  nodeId: number,
  overrides: Partial<TransportOptions> & { readonly listen?: string } = {},
): Promise<Peer> {
  const { listen = "127.0.0.1:0", ...options } = overrides;
  const received: Envelope[] = [];
  const refusals: Refusal[] = [];
  const states: string[] = [];
  const unreachable: number[] = [];
  const transport = createTransport({
    cluster: "test",
    nodeId,
    incarnation: 1,
    peers: new Map(),
    onEnvelope: (arrived) => received.push(arrived),
    onUnreachable: (peerId) => unreachable.push(peerId),
    onConnection: (peerId, state) => states.push(`${peerId} ${state}`),
    onRefused: (refusal) => refusals.push(refusal),
    ...options,
  });
  const server = new Server(SERVER_OPTIONS);
  transport.addTo(server);
  const address = await bindGrpcServer(server, listen);
  transport.start();
  const stop = (): void => {
    transport.close();
    // Drop connections without draining them, as when a process is killed.
    server.forceShutdown();
  };
  onTestFinished(stop);
  return { transport, address, received, refusals, states, unreachable, stop };
}
