/** The interfaces through which the services use the client gate without depending on it. */
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { DescService } from "@bufbuild/protobuf";
import type { ServiceHandlers } from "@raftarium/grpc";
import type { WatchNotice } from "@raftarium/kv";

/** Intercepts the connections and calls of clients. */
export interface ConnectionGate {
  accept(socket: Socket, tcp?: Socket): Duplex;
  wrap<S extends DescService>(service: S, handlers: ServiceHandlers<S>): ServiceHandlers<S>;
}

/**
 * The methods through which the Watch service tells the client gate about each response, so that
 * the gate need not decode it.
 */
export interface WatchTap {
  tapNotice(notice: WatchNotice): void;
  tapEvents(watchId: bigint, revision: number, count: number, isFragment: boolean): void;
}
