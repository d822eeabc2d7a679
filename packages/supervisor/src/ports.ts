/** Finds free TCP ports, and explains why a port cannot be used. */
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { createServer, type AddressInfo, type Server } from "node:net";
import { SupervisorError } from "./errors.ts";
import { readFileSync } from "node:fs";

const LOOPBACK = "127.0.0.1";

/**
 * Free ports are chosen below the ephemeral range, whose ports an outgoing connection could take
 * before a node starts or while it is down. Each process takes them from a block of its own, so
 * that concurrent playgrounds, drills and tests never choose the same port. `startCluster` uses the
 * ports above the last block.
 */
const FIRST_PORT = 10_000;
const BLOCK_COUNT = 80;
const BLOCK_PORTS = 125;

/** The first port of this process's block. The process claims it by listening there until it exits. */
let claimedBlock: Promise<number> | undefined;
/**
 * The next port to try, as an offset in the block. It starts at random, because a cluster may be
 * restarted on ports of a block that its process no longer claims.
 */
let nextOffset = randomInt(1, BLOCK_PORTS);

/**
 * Returns the first of `count` consecutive ports that are free on 127.0.0.1. Successive calls cycle
 * through this process's block.
 */
export async function consecutiveFreePorts(count: number): Promise<number> {
  claimedBlock ??= claimBlock();
  const block = await claimedBlock;
  const triesMax = count < BLOCK_PORTS ? BLOCK_PORTS : 0;
  for (let tries = 0; tries < triesMax; tries += 1) {
    if (nextOffset + count > BLOCK_PORTS) nextOffset = 1;
    const first = block + nextOffset;
    nextOffset += count;
    const results = await Promise.allSettled(portsFrom(first, count).map(tryPort));
    if (results.every(({ status }) => status === "fulfilled")) return first;
  }
  throw new SupervisorError(
    "port-in-use",
    `expected ${count} consecutive free ports from ${block + 1} to ${block + BLOCK_PORTS - 1}, found none; try again, or choose the ports with --port`,
  );
}

/** Returns `count` distinct ports that are free on 127.0.0.1. */
export async function freePorts(count: number): Promise<number[]> {
  return portsFrom(await consecutiveFreePorts(count), count);
}

function portsFrom(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, index) => first + index);
}

async function claimBlock(): Promise<number> {
  const start = randomInt(BLOCK_COUNT);
  for (let tries = 1; ; tries += 1) {
    const block = FIRST_PORT + ((start + tries) % BLOCK_COUNT) * BLOCK_PORTS;
    try {
      return await listen(createServer((socket) => socket.destroy()).unref(), block, LOOPBACK);
    } catch (error) {
      if (tries < BLOCK_COUNT) continue;
      const advice = "stop other playgrounds and drills, or choose the ports with --port";
      throw new SupervisorError("port-in-use", portProblem(block, "the nodes", advice, error));
    }
  }
}

/** Listens on the port and closes it again. Rejects with the error if listening fails. */
async function tryPort(port: number): Promise<void> {
  const server = createServer();
  await listen(server, port, LOOPBACK);
  await once(server.close(), "close");
}

/**
 * Rejects with a "port-in-use" SupervisorError unless `port` is free on 127.0.0.1. The message
 * includes `purpose` and `advice`.
 */
export async function requireFreePort(
  port: number,
  purpose: string,
  advice: string,
): Promise<void> {
  try {
    await tryPort(port);
  } catch (error) {
    throw new SupervisorError("port-in-use", portProblem(port, purpose, advice, error));
  }
}

/** Returns the error message for a port on which `listen` failed with `error`. */
export function portProblem(
  port: number,
  purpose: string,
  advice: string,
  error: unknown,
  host = LOOPBACK,
): string {
  const code = error instanceof Error && "code" in error ? String(error.code) : String(error);
  const found =
    code === "EADDRINUSE"
      ? describePortUser(port)
      : code === "EACCES"
        ? "this user may not listen there"
        : code;
  return `cannot listen on ${host}:${port} for ${purpose}: expected a free port, but ${found}; ${advice}`;
}

/**
 * Describes what occupies a port: a listener, or an outgoing connection that got it as an ephemeral
 * port.
 */
function describePortUser(port: number): string {
  return hasListener(port) === false
    ? "an outgoing connection is temporarily using it"
    : "another program listens there";
}

/** Starts listening and resolves with the bound port. */
export async function listen(
  server: Server,
  port: number,
  host: string | undefined,
): Promise<number> {
  await once(server.listen({ port, host, exclusive: true }), "listening");
  return (server.address() as AddressInfo).port;
}

const LISTENING = "0A";

/**
 * Returns whether a socket is listening on the port according to Linux's /proc, or null on other
 * systems.
 */
function hasListener(port: number): boolean | null {
  const wanted = `:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  let isKnown = false;
  for (const table of ["/proc/net/tcp", "/proc/net/tcp6"]) {
    let rows: string[];
    try {
      rows = readFileSync(table, "utf8").split("\n").slice(1);
    } catch {
      continue;
    }
    isKnown = true;
    for (const row of rows) {
      const [, local = "", , state] = row.trim().split(/\s+/);
      if (local.endsWith(wanted) && state === LISTENING) return true;
    }
  }
  return isKnown ? false : null;
}
