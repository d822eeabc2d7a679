/** Opens the node's main and metrics ports, and explains a failure to do so. */
import type { Socket } from "node:net";
import { splitAddress } from "../base/address.ts";
import type { NodeConfig } from "../config/load.ts";
import { listenForConnections, type ListeningPort } from "./port.ts";

/**
 * Listens on the node's main address.
 *
 * @throws Error with the address and advice if that fails
 */
export function listenOnMainPort(
  { id, listen: address }: NodeConfig,
  accept: (connection: Socket) => void,
): Promise<ListeningPort> {
  return listenForConnections(address, accept).catch((error: Error) => {
    throw listenError(id, "listen on", address, error);
  });
}

/**
 * Listens on the metrics address.
 *
 * @throws Error with the address and advice if that fails
 */
export function listenForMetrics(
  { id, metrics }: NodeConfig,
  accept: (connection: Socket) => void,
): Promise<ListeningPort> {
  const address = metrics?.listen ?? "";
  return listenForConnections(address, accept).catch((error: Error) => {
    throw listenError(id, "serve metrics on", address, error);
  });
}

function listenError(nodeId: number, action: string, address: string, error: Error): Error {
  const found = error.message.includes("EADDRINUSE")
    ? portInUseText(splitAddress(address).port)
    : `${error.message}; choose another address`;
  const message = `cannot start node ${nodeId}: expected to ${action} ${address}, but ${found}`;
  return Object.assign(new Error(message), { code: (error as NodeJS.ErrnoException).code });
}

/**
 * Explains EADDRINUSE. The port may also be in use as the ephemeral port of an outgoing connection.
 */
function portInUseText(port: number): string {
  return (
    "another process listens there or has an outgoing connection from this port " +
    `(\`lsof -nP -i :${port}\` shows which); stop that process, or choose another address: ` +
    "ports below 32768 are not used for outgoing connections"
  );
}
