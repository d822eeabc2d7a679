/** Finds free TCP ports, and explains why a port cannot be used. */
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { createServer, type AddressInfo, type Server } from "node:net";
import { SupervisorError } from "./errors.ts";
import { readFileSync } from "node:fs";

const LOOPBACK = "127.0.0.1";

/**
 * The range from which free ports are chosen. It lies below the ephemeral range, whose ports an
 * outgoing connection could take before a node starts or while it is down.
 */
const PORT_RANGE = { first: 12_000, count: 8_000 };
const TRIES_MAX = 1_000;

/**
 * Returns `count` distinct ports that are currently free on 127.0.0.1. They are not reserved, so
 * use them promptly.
 */
export async function freePorts(count: number): Promise<readonly number[]> {
  const ports = new Set<number>();
  for (let tries = 0; ports.size < count; tries += 1) {
    const port = PORT_RANGE.first + randomInt(PORT_RANGE.count);
    try {
      await tryPort(port);
      ports.add(port);
    } catch (error) {
      if (tries >= TRIES_MAX) throw error;
    }
  }
  return [...ports];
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
export async function listen(server: Server, port: number, host: string): Promise<number> {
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
