/** Keeps a node's port from other programs while the node is down. */
import { once } from "node:events";
import { createServer } from "node:net";

/**
 * Listens at `address` and resets every connection, because Node.js cannot bind a port without
 * listening. Returns the function that frees the port.
 */
export async function reservePort(address: string): Promise<() => Promise<void>> {
  const { hostname: host, port } = new URL(`tcp://${address}`);
  const server = createServer((socket) => socket.on("error", () => {}).resetAndDestroy());
  await once(server.unref().listen({ host, port: Number(port), exclusive: true }), "listening");
  return async () => void (await once(server.close(), "close"));
}
