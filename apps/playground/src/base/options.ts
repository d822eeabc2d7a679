/** The playground's command line. */
import { isIP } from "node:net";
import { Command, InvalidArgumentError } from "commander";
import { saidErrors } from "@raftarium/system";
import { NODES_MAX, SPEED_MAX, SPEED_MIN } from "@raftarium/faults";
import { originOf } from "../http/origin-guard.ts";

/** Nodes that run already. */
export interface AttachOptions {
  /** `host:port` of some members. */
  readonly addresses: readonly string[];
  /** The nodes ask their watchers for it. */
  readonly token?: string | undefined;
  /** The user of all requests while auth is enabled. */
  readonly user?: { readonly name: string; readonly password: string } | undefined;
  /** The agents on their machines ask for it before they end and start nodes. */
  readonly agentToken?: string | undefined;
  /** PEM files: the CA that signed the nodes' certificates, and ours. */
  readonly cacert?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/** As `createCommand` describes them. */
export interface PlaygroundOptions {
  readonly nodes: number;
  readonly port: number;
  /** Left out: it is the one that we chose. */
  readonly portGiven?: boolean;
  /** Null: a fresh place of our own. */
  readonly dataDir: string | null;
  readonly speed: number;
  readonly leaseReads: boolean;
  readonly prefer: number | null;
  /** Where other machines reach the page; null: nowhere. */
  readonly listen: string | null;
  /** By https, if there are any. */
  readonly certFile?: string;
  readonly keyFile?: string;
  readonly allowOrigin: readonly string[];
  readonly keepRunning: boolean;
  readonly dev: boolean;
  /** Nodes that run already, in place of our own. */
  readonly attach?: AttachOptions;
  /** In a checkout only. */
  readonly bug?: string;
}

export const PORT_MAX = 65_535;
/** By these no other machine reaches us. */
const HERE: readonly string[] = ["localhost", "127.0.0.1", "::1"];

/** All that can be typed. */
export function createCommand(): Command {
  const command = new Command()
    .configureOutput(saidErrors)
    .name("raftarium")
    .description(
      "A real Raft cluster that you can see and break: starts the nodes as processes of this\n" +
        "machine, and serves the page.",
    )
    .option("--nodes <count>", `how many nodes (1 to ${NODES_MAX})`, whole(1, NODES_MAX), 5)
    .option(
      "--port <port>",
      "the page's port; the nodes take the next ones (0: any)",
      whole(0, PORT_MAX),
      7100,
    )
    .option("--data-dir <dir>", "keep the nodes' data here, and go on with what is there")
    .option(
      "--speed <factor>",
      `how fast time runs in the cluster, from ${SPEED_MIN} to ${SPEED_MAX} (real time), once it ` +
        "has its first leader",
      speed,
      0.05,
    )
    .option(
      "--lease-reads",
      "leaders answer reads without a round, by a lease; NOT linearizable if clocks run wrong",
      false,
    )
    .option(
      "--prefer <node>",
      "hand leadership to this node after a calm while",
      whole(1, Number.MAX_SAFE_INTEGER),
    );
  return withPageOptions(command);
}

/** Who reaches the page, and how long it stays, wherever its nodes are. */
export function withPageOptions(command: Command): Command {
  return command
    .option(
      "--listen <address>",
      "serve the page to other machines, too: on this address of the machine, or on all (0.0.0.0); " +
        "the address that is printed then has a token, without which nothing is answered",
      listenAddress,
      "localhost",
    )
    .option("--cert-file <file>", "serve the page by https, with this certificate")
    .option("--key-file <file>", "its key")
    .option(
      "--allow-origin <address>",
      "let the page be used as this address, too, such as https://raft.example.com, behind a " +
        "proxy or a tunnel; once for each",
      allowedOrigin,
      [],
    )
    .option(
      "--keep-running",
      "go on when the terminal, npx, npm or pnpm that started this ends",
      false,
    )
    .option("--dev", "serve the page from its sources, with hot reload", false)
    .allowExcessArguments(false)
    .exitOverride();
}

interface Typed extends Omit<PlaygroundOptions, "dataDir" | "prefer" | "listen"> {
  readonly dataDir?: string;
  readonly prefer?: number;
  readonly listen: string;
}

/**
 * @param args without the program's name.
 * @param extend adds what can be typed only here.
 * @throws CommanderError: help was asked for (exitCode 0), or something is wrong (exitCode 1);
 *   what there is to say has then been written.
 */
export function parseOptions(
  args: readonly string[],
  extend?: (command: Command) => void,
): PlaygroundOptions {
  const command = createCommand();
  extend?.(command);
  command.parse([...args], { from: "user" });
  const options = command.opts<Typed>();
  if (options.port + options.nodes > PORT_MAX) {
    command.error(
      `error: --port ${options.port} leaves no room for ${options.nodes} nodes above it; expected ` +
        `at most ${PORT_MAX - options.nodes}`,
    );
  }
  const { dataDir = null, prefer = null, listen } = options;
  const given = command.getOptionValueSource("port") === "cli" && { portGiven: true };
  return { ...options, ...given, dataDir, prefer, listen: beyondHere(listen) };
}

/** null: only this machine reaches us. */
export function beyondHere(listen: string): string | null {
  return HERE.includes(listen) ? null : listen;
}

function listenAddress(text: string): string {
  if (isIP(text) !== 0 || /^[a-z0-9.-]+$/i.test(text)) return text;
  throw new InvalidArgumentError(
    `Expected an address of this machine without a port, such as 0.0.0.0, got '${text}'.`,
  );
}

function allowedOrigin(text: string, others: readonly string[]): string[] {
  const origin = originOf(text);
  if (origin !== null) return [...others, origin];
  throw new InvalidArgumentError(
    `Expected an address without a path, such as https://raft.example.com, got '${text}'.`,
  );
}

export function whole(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (/^[0-9]+$/.test(text) && value >= min && value <= max) return value;
    throw new InvalidArgumentError(`Expected a whole number from ${min} to ${max}, got '${text}'.`);
  };
}

function speed(text: string): number {
  const value = Number(text);
  if (text.trim() !== "" && value >= SPEED_MIN && value <= SPEED_MAX) return value;
  throw new InvalidArgumentError(
    `Expected a number from ${SPEED_MIN} to ${SPEED_MAX}, got '${text}'.`,
  );
}
