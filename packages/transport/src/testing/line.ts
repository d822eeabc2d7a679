/** A line between two nodes, of TCP connections that can fall silent without being told to end. */
import { listen } from "@raftarium/grpc/testing/servers";
import { connect, createServer } from "node:net";
import type { Socket } from "node:net";
import { onTestFinished } from "vitest";

export interface Line {
  /** Where to dial instead of the node at the other end. */
  readonly address: string;
  /** How many connections were ever made. */
  readonly made: number;
  /** From now on nothing passes on the connections there are; new ones are as good as any. */
  silence(): void;
  /** Nothing passes on new ones either: they are made, as the kernel of a paused process does it. */
  pause(): void;
  /** What was held up goes on, everywhere. */
  resume(): void;
  /** Ends all connections as when a machine loses its power and comes back: with a reset. */
  reset(): void;
}

export async function startLine(to: string): Promise<Line> {
  const sockets = new Set<Socket>();
  let paused = false;
  let made = 0;
  const toPort = Number(to.split(":").at(-1));
  const server = createServer((near) => {
    made += 1;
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
  const port = await listen(server);
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const silence = (): void => {
    for (const socket of sockets) socket.pause();
  };
  return {
    address: `127.0.0.1:${port}`,
    get made() {
      return made;
    },
    silence,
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
