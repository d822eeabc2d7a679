/** Nodes for tests: a transport and its server, in this process, on real sockets. */
import { Server } from "@grpc/grpc-js";
import type { Envelope } from "@raftarium/node";
import { bind } from "@raftarium/grpc/testing/servers";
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

/** Goes with the test, unless it is stopped before. */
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
  const address = await bind(server, listen);
  transport.start();
  const stop = (): void => {
    transport.close();
    // As when the process is killed: connections are cut, not drained.
    server.forceShutdown();
  };
  onTestFinished(stop);
  return { transport, address, received, refusals, states, unreachable, stop };
}
