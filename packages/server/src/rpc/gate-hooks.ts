/** The interface through which the services use the client gate without depending on it. */
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { DescService } from "@bufbuild/protobuf";
import type { ServiceHandlers } from "@raftarium/grpc";

/** Intercepts the connections and calls of clients. */
export interface ConnectionGate {
  accept(socket: Socket, tcp?: Socket): Duplex;
  wrap<S extends DescService>(service: S, handlers: ServiceHandlers<S>): ServiceHandlers<S>;
}
