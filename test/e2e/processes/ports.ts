/**
 * Allocates ports for processes that tests start. The OS can reassign an ephemeral port before the
 * process listens on it, so these ports lie below the ephemeral range. Test files that run
 * concurrently each claim their own block of ports.
 */
import { createServer, type Server } from "node:net";

const FIRST_PORT = 20_000;
const BLOCK_COUNT = 60;
const BLOCK_PORTS = 200;

/**
 * The first port of the block of ports that this process has claimed. The process listens on that
 * port until it exits, which stops other processes from claiming the block.
 */
let claimed: Promise<number> | undefined;
let used = 1;

/**
 * Returns the first of `count` consecutive free ports. Successive calls cycle through this
 * process's block of reserved ports.
 */
export async function freePortsInARow(count: number): Promise<number> {
  const block = await (claimed ??= claimBlock());
  for (let tries = 0; tries * count < BLOCK_PORTS; tries += 1) {
    if (used + count > BLOCK_PORTS) used = 1;
    const ports = Array.from({ length: count }, (_, index) => block + used + index);
    used += count;
    const servers = await Promise.all(ports.map(listen));
    for (const server of servers) server?.close();
    if (!servers.includes(null)) return ports[0] as number;
  }
  throw new Error(`expected ${count} consecutive free ports in the block at ${block}, found none`);
}

/** Returns `count` distinct free ports on the loopback interface. */
export async function freePorts(count: number): Promise<number[]> {
  const first = await freePortsInARow(count);
  return Array.from({ length: count }, (_, index) => first + index);
}

async function claimBlock(): Promise<number> {
  const begin = process.pid % BLOCK_COUNT;
  for (let tries = 0; tries < BLOCK_COUNT; tries += 1) {
    const block = FIRST_PORT + ((begin + tries) % BLOCK_COUNT) * BLOCK_PORTS;
    const server = await listen(block);
    server?.unref();
    if (server !== null) return block;
  }
  throw new Error(
    `expected a free port among every ${BLOCK_PORTS}th from ${FIRST_PORT} on, found none`,
  );
}

/** Listens on a loopback port. Returns null if the port is in use. */
function listen(port: number): Promise<Server | null> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once("error", () => resolve(null));
    server.listen(port, "127.0.0.1", () => resolve(server));
  });
}
