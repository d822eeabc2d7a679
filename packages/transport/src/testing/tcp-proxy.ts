/** A TCP proxy between two nodes that can stall connections without closing them. */
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { connect, createServer, type Socket } from "node:net";
import { onTestFinished } from "vitest";

export interface TcpProxy {
  /** The address to dial instead of the target node's. */
  readonly address: string;
  /** The total number of connections accepted. */
  readonly connectionCount: number;
  /** Stalls all existing connections. New connections work normally. */
  silence(): void;
  /**
   * Stalls existing and new connections. New connections are still accepted, just as the kernel
   * accepts them for a paused process.
   */
  pause(): void;
  /** Stalls only what the target sends, including its window updates. */
  holdResponses(): void;
  /** Resumes all stalled connections. */
  resume(): void;
  /** Resets all connections, as a host does after it reboots from a power loss. */
  reset(): void;
}

export async function startTcpProxy(to: string): Promise<TcpProxy> {
  const sockets = new Set<Socket>();
  let paused = false;
  let connectionCount = 0;
  const toPort = Number(to.split(":").at(-1));
  const server = createServer((near) => {
    connectionCount += 1;
    const far = connect(toPort, "127.0.0.1");
    for (const [from, into] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(from);
      from.on("data", (bytes) => into.write(bytes));
      from.on("error", () => into.destroy());
      from.on("close", () => {
        sockets.delete(from);
        into.destroy();
      });
      if (paused) from.pause();
    }
  });
  const port = await listenOnLoopback(server);
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const silence = (): void => {
    for (const socket of sockets) socket.pause();
  };
  return {
    address: `127.0.0.1:${port}`,
    get connectionCount() {
      return connectionCount;
    },
    silence,
    holdResponses() {
      for (const socket of sockets) if (socket.remotePort === toPort) socket.pause();
    },
    pause() {
      paused = true;
      silence();
    },
    resume() {
      paused = false;
      for (const socket of sockets) socket.resume();
    },
    reset() {
      for (const socket of sockets) socket.resetAndDestroy();
    },
  };
}
