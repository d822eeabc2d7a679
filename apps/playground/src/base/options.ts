/** Parses the playground's command line. */
import { isIP } from "node:net";
import { InvalidArgumentError, type Command } from "commander";
import {
  PORT_MAX,
  defineCommand,
  integerParser,
  parseArguments,
  refuse,
} from "@raftarium/system/command-line";
import { NODES_MAX, SPEED_MAX, SPEED_MIN } from "@raftarium/faults";
import { originOf } from "../http/origin-guard.ts";

/** Options for attaching to nodes that are already running. */
export interface AttachOptions {
  /** The `host:port` addresses of one or more members. */
  readonly addresses: readonly string[];
  /** True if the user chose plain text for the network, which also applies to discovered members. */
  readonly allowsPlainText?: boolean;
  /** The nodes' `attach.token`. */
  readonly token?: string | undefined;
  /** The user as whom all requests are made while auth is enabled. */
  readonly user?: { readonly name: string; readonly password: string } | undefined;
  /** The token that agents require for stopping and starting nodes. */
  readonly agentToken?: string | undefined;
  /**
   * Paths of PEM files: the CA that signed the nodes' certificates, and the client certificate and
   * key.
   */
  readonly cacert?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/** The parsed command line. `createStartCommand` describes each flag. */
export interface PlaygroundOptions {
  readonly nodes: number;
  readonly port: number;
  /** True if --port was given explicitly. */
  readonly portGiven?: boolean;
  /** The directory for node data, or null for a fresh one. */
  readonly dataDir: string | null;
  readonly speed: number;
  /** True if --speed was not given. */
  readonly isSpeedDefault?: boolean;
  readonly leaseReads: boolean;
  readonly prefer: number | null;
  /** The address that the gateway listens on, or null for loopback only. */
  readonly listen: string | null;
  /** The gateway's TLS certificate and key. If set, the gateway serves HTTPS. */
  readonly certFile?: string;
  readonly keyFile?: string;
  readonly allowOrigin: readonly string[];
  readonly keepRunning: boolean;
  readonly dev: boolean;
  /** If set, the playground attaches to running nodes instead of starting its own. */
  readonly attach?: AttachOptions;
  /** The path of the module that the nodes run instead of the key-value store. */
  readonly stateMachine?: string;
  /** The known bug to inject into one node. Available only in a source checkout. */
  readonly bug?: string;
  /** The `timing` section of the nodes' configuration files, as one line of YAML. */
  readonly nodeTiming?: string;
}

/** Values of --listen that mean loopback only. */
const LOOPBACK_NAMES: readonly string[] = ["localhost", "127.0.0.1", "::1"];

/** Defines the options of `raftarium start`. */
export function createStartCommand(): Command {
  const command = defineCommand("raftarium start")
    .description(
      "Start a real Raft cluster as processes on this host, and serve a web UI for observing it and " +
        "injecting faults.",
    )
    .option(
      "--nodes <count>",
      `number of nodes (1 to ${NODES_MAX})`,
      integerParser(1, NODES_MAX),
      5,
    )
    .option(
      "--port <port>",
      "port of the web UI; the nodes use the following ports (0 picks free ports)",
      integerParser(0, PORT_MAX),
      7100,
    )
    .option(
      "--data-dir <dir>",
      "store the nodes' data in this directory, and resume from existing data",
    )
    .option(
      "--speed <factor>",
      `speed of cluster time, from ${SPEED_MIN} to ${SPEED_MAX} (real time); applies once the ` +
        "first leader is elected; the default changes to 1 when a program takes a lease",
      parseSpeed,
      0.05,
    )
    .option(
      "--state-machine <module>",
      "run your own state machine instead of the key-value store (docs/reference/state-machines.md)",
    )
    .option(
      "--lease-reads",
      "serve reads from a leader lease, without a quorum round; NOT linearizable if clocks drift",
      false,
    )
    .option(
      "--prefer <node>",
      "transfer leadership to this node once the cluster is stable",
      integerParser(1),
    );
  return withWebUiOptions(command);
}

/**
 * Adds the options that `start` and `attach` share: network access, TLS, process lifetime and hot
 * reload.
 */
export function withWebUiOptions(command: Command): Command {
  return command
    .option(
      "--listen <address>",
      "serve the web UI to other hosts on this address (:: for all interfaces); " +
        "every request then needs the token in the printed URL",
      parseListenAddress,
      "localhost",
    )
    .option("--cert-file <file>", "serve the web UI over HTTPS with this certificate")
    .option("--key-file <file>", "private key for --cert-file")
    .option(
      "--allow-origin <address>",
      "also accept requests from this origin, such as https://raft.example.com, behind a " +
        "proxy or a tunnel; every request then needs the token in the printed URL; can be repeated",
      parseAllowedOrigin,
      [],
    )
    .option(
      "--keep-running",
      "keep running after the parent terminal, npx, npm or pnpm exits",
      false,
    )
    .option("--dev", "serve the web UI from its sources, with hot reload", false);
}

interface ParsedFlags extends Omit<PlaygroundOptions, "dataDir" | "prefer" | "listen"> {
  readonly dataDir?: string;
  readonly prefer?: number;
  readonly listen: string;
}

/**
 * Parses and validates the playground's command line.
 *
 * @param args the arguments, without the program name.
 * @param extend adds options that are specific to the caller.
 * @throws CommanderError after printing the help text (exitCode 0) or a usage error (exitCode 64).
 */
export function parsePlaygroundOptions(
  args: readonly string[],
  extend?: (command: Command) => void,
): PlaygroundOptions {
  const command = createStartCommand();
  extend?.(command);
  const options = parseArguments<ParsedFlags>(command, args);
  if (options.port + options.nodes > PORT_MAX) {
    command.error(
      `error: --port ${options.port} leaves too few ports for ${options.nodes} nodes above it; expected ` +
        `at most ${PORT_MAX - options.nodes}`,
    );
  }
  requireBothOrNeither(command, "--cert-file", "--key-file");
  const { dataDir = null, prefer = null, listen } = options;
  if (dataDir === "") {
    refuse(command, "expected a directory after --data-dir, got an empty name", (typed) =>
      typed.map((arg) => arg.replace(/^(--data-dir=)?$/, "$1DIRECTORY")),
    );
  }
  const given = command.getOptionValueSource("port") === "cli" && { portGiven: true };
  const unchosen = command.getOptionValueSource("speed") === "default" && { isSpeedDefault: true };
  return { ...options, ...given, ...unchosen, dataDir, prefer, listen: externalAddress(listen) };
}

/** Reports a usage error if only one of two options that belong together was given. */
export function requireBothOrNeither(command: Command, first: string, second: string): void {
  const given = command.options
    .filter(({ long }) => long === first || long === second)
    .filter((option) => command.getOptionValue(option.attributeName()) !== undefined);
  if (given.length === 1) {
    command.error(`error: expected ${first} and ${second} together, got one of them`);
  }
}

/** Returns the --listen address, or null if it is a loopback address. */
export function externalAddress(listen: string): string | null {
  return LOOPBACK_NAMES.includes(listen) ? null : listen;
}

function parseListenAddress(text: string): string {
  const address = text.replace(/^\[(.*)\]$/, "$1");
  if (isIP(address) !== 0) return address;
  if (/^[a-z0-9.-]+$/i.test(text)) return text;
  throw new InvalidArgumentError(
    `Expected an address of this host without a port, such as 10.0.0.1 or ::, got '${text}'.`,
  );
}

function parseAllowedOrigin(text: string, others: readonly string[]): string[] {
  const origin = originOf(text);
  if (origin !== null) return [...others, origin];
  throw new InvalidArgumentError(
    `Expected an address without a path, such as https://raft.example.com, got '${text}'.`,
  );
}

function parseSpeed(text: string): number {
  const value = Number(text);
  if (text.trim() !== "" && value >= SPEED_MIN && value <= SPEED_MAX) return value;
  throw new InvalidArgumentError(
    `Expected a number from ${SPEED_MIN} to ${SPEED_MAX}, got '${text}'.`,
  );
}
