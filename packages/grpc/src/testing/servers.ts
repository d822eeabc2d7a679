/** Starts test servers on free loopback ports, and ages the connections to them. */
import { once } from "node:events";
import http2 from "node:http2";
import { syncBuiltinESMExports } from "node:module";
import { Socket, type AddressInfo, type Server as NetServer } from "node:net";
import { promisify } from "node:util";
import { Server, ServerCredentials, type ServerOptions } from "@grpc/grpc-js";
import { onTestFinished, vi, type MockInstance } from "vitest";
import { KV } from "@raftarium/protocol/etcd";
import { FastPath, RequestBudget, createAdmission, type ServiceHandlers } from "../index.ts";

/** Starts listening on a free loopback port and returns the port. */
export async function listenOnLoopback(server: NetServer): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

/** Binds a gRPC server without TLS, by default to a free loopback port, and returns its address. */
export async function bindGrpcServer(server: Server, address = "127.0.0.1:0"): Promise<string> {
  const bindTo = promisify(server.bindAsync.bind(server));
  return `127.0.0.1:${await bindTo(address, ServerCredentials.createInsecure())}`;
}

export type PutHandler = ServiceHandlers<typeof KV>["put"];

/** Starts a KV server that handles Put on the fast path and shuts down when the test ends. */
export async function servePuts(
  put: PutHandler,
  options: ServerOptions = {},
  { messageBytesMax = 1000, budgetBytes = 1000 } = {},
): Promise<{ readonly server: Server; readonly address: string; readonly budget: RequestBudget }> {
  const other = put as never;
  const others = { range: other, rangeStream: other, deleteRange: other, txn: other };
  const handlers = { put, ...others, compact: other };
  const server = new Server({ "grpc.enable_channelz": 0, ...options });
  const budget = new RequestBudget(budgetBytes);
  new FastPath(server, createAdmission({ messageBytesMax, budget })).add(KV, handlers);
  onTestFinished(() => server.forceShutdown());
  return { server, address: await bindGrpcServer(server), budget };
}

/** Returns a function that sets the next stream id of the connections that were opened since this call. */
export function controlStreamIds(): (id: number) => void {
  const connect = vi.spyOn(http2, "connect");
  syncBuiltinESMExports();
  onTestFinished(() => {
    connect.mockRestore();
    syncBuiltinESMExports();
  });
  return (id) => {
    // This method is undocumented, but the alternative is to send a billion requests.
    for (const { value } of connect.mock.results)
      (value as { setNextStreamID(id: number): void }).setNextStreamID(id);
  };
}

/** Makes each new TCP connection fail unsent, so that a test can name a host that it does not own. */
export function refuseConnections(): MockInstance {
  return vi.spyOn(Socket.prototype, "connect").mockImplementation(function (this: Socket) {
    return this.destroy(new Error("the test allows no connection"));
  });
}
