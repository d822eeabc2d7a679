/**
 * Ports for what tests start. A port that the system hands out is free only until it hands it out to
 * somebody else, which may be before a process listens there. These lie below such ports, and test
 * files that run at the same time have blocks of their own.
 */
import { createServer, type Server } from "node:net";

const FIRST = 20_000;
const BLOCKS = 60;
const BLOCK_PORTS = 200;

/** The first port of this process's block: it listens there for as long as it lives. */
let claimed: Promise<number> | undefined;
let used = 1;

/** The first of `count` free ports in a row, other ones each time. */
export async function freePortsInARow(count: number): Promise<number> {
  const block = await (claimed ??= claim());
  for (let tries = 0; tries * count < BLOCK_PORTS; tries += 1) {
    if (used + count > BLOCK_PORTS) used = 1;
    const ports = Array.from({ length: count }, (_, index) => block + used + index);
    used += count;
    const servers = await Promise.all(ports.map(listen));
    for (const server of servers) server?.close();
    if (!servers.includes(null)) return ports[0] as number;
  }
  throw new Error(`expected ${count} free ports in a row from ${block} on, found none`);
}

/** Free ports of the loopback interface, all different. */
export async function freePorts(count: number): Promise<number[]> {
  const first = await freePortsInARow(count);
  return Array.from({ length: count }, (_, index) => first + index);
}

async function claim(): Promise<number> {
  const begin = process.pid % BLOCKS;
  for (let tries = 0; tries < BLOCKS; tries += 1) {
    const block = FIRST + ((begin + tries) % BLOCKS) * BLOCK_PORTS;
    const server = await listen(block);
    server?.unref();
    if (server !== null) return block;
  }
  throw new Error(`expected a free port among every ${BLOCK_PORTS}th from ${FIRST} on, found none`);
}

/** null: another program listens there. */
function listen(port: number): Promise<Server | null> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once("error", () => resolve(null));
    server.listen(port, "127.0.0.1", () => resolve(server));
  });
}
