/** Test peers: a transport and its gRPC server, running in this process on real sockets. */
import type { ServerHttp2Stream } from "node:http2";
import { interceptStreams } from "@raftarium/grpc";
import { Server } from "@grpc/grpc-js";
import { queueLimitsFor, type Envelope } from "@raftarium/node";
import { bindGrpcServer } from "@raftarium/grpc/testing/servers";
import { onTestFinished } from "vitest";
import { PEER_TRANSPORTS, type PeerTransportName } from "../call.ts";
import { SERVER_OPTIONS, createTransport } from "../index.ts";
import type { PeerTransport, Refusal, TransportOptions } from "../index.ts";

type PeerOverrides = Partial<TransportOptions> & { readonly listen?: string };
export type StartPeer = (nodeId: number, overrides?: PeerOverrides) => Promise<Peer>;

export interface Peer {
  readonly transport: PeerTransport;
  readonly address: string;
  readonly received: Envelope[];
  readonly refusals: Refusal[];
  readonly states: string[];
  readonly unreachable: number[];
  /** The streams that have reached the server. */
  readonly streams: ServerHttp2Stream[];
  stop(): void;
}

/** The tests run with each implementation, and with each against the other. */
export const PAIRINGS = PEER_TRANSPORTS.flatMap((first) =>
  PEER_TRANSPORTS.map((others) => ({
    name: `node 1 ${first}, others ${others}`,
    first,
    others,
    startPeer: (nodeId: number, overrides: PeerOverrides = {}): Promise<Peer> =>
      startPeer(nodeId, nodeId === 1 ? first : others, overrides),
  })),
);

/** The pairings for tests that start only one transport. */
export const UNMIXED_PAIRINGS = PAIRINGS.filter(({ first, others }) => first === others);

/** Starts a peer that is stopped automatically when the test finishes. */
async function startPeer(
  nodeId: number,
  peerTransport: PeerTransportName,
  overrides: PeerOverrides,
): Promise<Peer> {
  const { listen = "127.0.0.1:0", ...options } = overrides;
  const received: Envelope[] = [];
  const refusals: Refusal[] = [];
  const states: string[] = [];
  const unreachable: number[] = [];
  const transport = createTransport({
    peerTransport,
    cluster: "test",
    nodeId,
    incarnation: 1,
    peers: new Map(),
    limits: queueLimitsFor({ inflightAppendsMax: 256 }),
    onEnvelope: (arrived) => received.push(arrived),
    onUnreachable: (peerId) => unreachable.push(peerId),
    onConnection: (peerId, state) => states.push(`${peerId} ${state}`),
    onRefused: (refusal) => refusals.push(refusal),
    ...options,
  });
  const server = new Server(SERVER_OPTIONS);
  transport.addTo(server);
  const streams: ServerHttp2Stream[] = [];
  interceptStreams(server, (stream) => {
    streams.push(stream);
    return false;
  });
  const address = await bindGrpcServer(server, listen);
  transport.start();
  const stop = (): void => {
    transport.close();
    // Drop connections without draining them, as when a process is killed.
    server.forceShutdown();
  };
  onTestFinished(stop);
  return { transport, address, received, refusals, states, unreachable, streams, stop };
}
