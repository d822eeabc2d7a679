/** The addresses that a node listens on, and what to do if it can't. */
import type { Socket } from "node:net";
import { splitAddress } from "../base/address.ts";
import type { NodeConfig } from "../config/load.ts";
import { listenForConnections, type ListeningPort } from "./port.ts";

/** @throws Error naming the address and what to do if it can't be listened on. */
export function listen(
  { id, listen: address }: NodeConfig,
  take: (connection: Socket) => void,
): Promise<ListeningPort> {
  return listenForConnections(address, take).catch((error: Error) => {
    throw cannotListen(id, "listen on", address, error);
  });
}

/** @throws Error as `listen` does. */
export function listenForMetrics(
  { id, metrics }: NodeConfig,
  take: (connection: Socket) => void,
): Promise<ListeningPort> {
  const address = metrics?.listen ?? "";
  return listenForConnections(address, take).catch((error: Error) => {
    throw cannotListen(id, "serve metrics on", address, error);
  });
}

function cannotListen(nodeId: number, doing: string, address: string, error: Error): Error {
  const found = error.message.includes("EADDRINUSE")
    ? portTaken(splitAddress(address).port)
    : `${error.message}; choose another address`;
  return new Error(`cannot start node ${nodeId}: expected to ${doing} ${address}, but ${found}`);
}

/** The system may give an outgoing connection the very port that we want to listen on. */
function portTaken(port: number): string {
  return (
    "another process listens there or has an outgoing connection from this port " +
    `(\`lsof -nP -i :${port}\` shows which); end that one, or choose another address: ` +
    "ports below 32768 are not given to outgoing connections"
  );
}
