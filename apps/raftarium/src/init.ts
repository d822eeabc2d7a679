/**
 * Implements `raftarium init [DIR]`, which writes the configuration files for a cluster on one or
 * several hosts.
 */
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import type { Command } from "commander";
import { isAddress } from "@raftarium/server/base/address";
import { bootstrapAll } from "@raftarium/server/commands/bootstrap";
import { loadConfig } from "@raftarium/server/config/load";
import { printLine } from "@raftarium/system";
import {
  EXIT_USAGE,
  PORT_MAX,
  defineCommand,
  integerParser,
  parseArguments,
  runCommand,
  shellQuote,
} from "@raftarium/system/command-line";
import { localConfig, hostConfig, LOCAL_NODE_IDS, type HostsOptions } from "./init-templates.ts";

const DEFAULT_PORT = 7101;

interface ParsedFlags {
  readonly port: number;
  readonly hosts?: string;
  readonly tls?: true;
  readonly control?: true;
  readonly manualBootstrap?: true;
}

/** Defines the arguments and options of `raftarium init`. */
export function createInitCommand(): Command {
  return defineCommand("raftarium init")
    .description("Generate configuration files for three local nodes, or for several hosts.")
    .argument("[dir]", "directory for the files; existing files are never overwritten", ".")
    .option(
      "--port <port>",
      "port of node 1; the other nodes use the following ports",
      integerParser(1, PORT_MAX - LOCAL_NODE_IDS.length),
      DEFAULT_PORT,
    )
    .option(
      "--hosts <list>",
      "configure one node on each of these hosts (A,B,C), all on the same port, and generate a " +
        "token for attaching the web UI",
    )
    .option(
      "--tls",
      "with --hosts: enable TLS using A.crt, A.key and ca.crt (docs/guides/tls-and-auth.md)",
    )
    .option(
      "--control",
      "with --hosts: allow the web UI to cut links, and to slow down or freeze time",
    )
    .option(
      "--manual-bootstrap",
      "leave the local data directories empty, for a restore or for 'raftarium node --bootstrap'",
    );
}

interface Instructions {
  /** The name of the `raftarium` command. */
  readonly commandName: string;
  readonly manualBootstrap: boolean;
}

/** Writes the files and returns their relative paths. Throws if any of them already exists. */
function write(
  directory: string,
  files: ReadonlyMap<string, string>,
  mode = 0o666,
): readonly string[] {
  const paths = [...files.keys()].map((name) => join(directory, name));
  const existing = paths.filter((path) => existsSync(path));
  if (existing.length > 0) {
    throw new Error(
      `cannot write the configuration: expected none in ${directory}, found ${existing.join(", ")}; ` +
        "choose another directory",
    );
  }
  mkdirSync(directory, { recursive: true });
  for (const [name, text] of files) writeFileSync(join(directory, name), text, { mode });
  return paths.map((path) => relative(process.cwd(), path));
}

async function initLocal(
  directory: string,
  port: number,
  instructions: Instructions,
): Promise<string> {
  const { commandName, manualBootstrap } = instructions;
  const files = LOCAL_NODE_IDS.map(
    (id) => [`node${id}.yaml`, localConfig(id, directory, port)] as const,
  );
  const paths = write(directory, new Map(files));
  if (!manualBootstrap) await bootstrapAll(paths.map((path) => loadConfig(path).config));
  const founding = manualBootstrap
    ? `Found the cluster once:\n  ${commandName} node --bootstrap ${paths.map(shellQuote).join(" ")}`
    : "Founded the cluster in the nodes' data directories.";
  // The client tries the default ports by itself, so only other ports need `--endpoints`.
  const endpointsFlag = port === DEFAULT_PORT ? "" : `--endpoints 127.0.0.1:${port} `;
  const commands = paths.map((path) => `${commandName} node --config ${shellQuote(path)}`);
  return `Wrote ${paths.join(", ")}.

${founding}

Start each node in a separate terminal:
  ${commands.join("\n  ")}

Then, in another terminal:
  ${commandName} client ${endpointsFlag}put fruit pear
  ${commandName} client ${endpointsFlag}status
`;
}

/**
 * Writes a configuration file for each host and the token file, and returns the instructions to
 * print.
 */
function initHosts(directory: string, options: HostsOptions, instructions: Instructions): string {
  const { commandName } = instructions;
  const { hosts, port, tls, token } = options;
  const files = hosts.map((host) => [`${host}.yaml`, hostConfig(host, options)] as const);
  // Only the owner may read the files, because all of them contain the token.
  const paths = write(directory, new Map([...files, ["watch.token", `${token}\n`]]), 0o600);
  const tlsFlags = tls ? " --cacert ca.crt --cert CLIENT.crt --key CLIENT.key" : "";
  const tlsFilesText = tls
    ? `, with ca.crt and its certificate (${hosts[0]}.crt, ${hosts[0]}.key)`
    : "";
  const commands = hosts.map((host) => `${host}: ${commandName} node --config ${host}.yaml`);
  return `Wrote ${paths.join(", ")}.

Copy each file to its host${tlsFilesText}.

Found the cluster once, in the directory in which each node will run:
  ${commands.map((line) => `${line} --bootstrap`).join("\n  ")}

Start each node:
  ${commands.join("\n  ")}

Then, from any host:
  ${commandName} client --endpoints ${hosts[0]}:${port}${tlsFlags} status
  ${commandName} attach ${hosts[0]}:${port}${tlsFlags} --token-file ${shellQuote(paths.at(-1) ?? "")}
`;
}

/** Parses `--hosts`. Throws if a host is invalid or repeated. */
function parseHosts(text: string, port: number): readonly string[] {
  const hosts = text.split(",").map((host) => host.trim());
  const wrong = hosts.find((host, at) => !isAddress(`${host}:${port}`) || hosts.indexOf(host) < at);
  if (wrong === undefined) return hosts;
  throw new Error(
    `expected --hosts to be distinct host names or IP addresses, such as pi1,pi2,pi3, got '${wrong}'`,
  );
}

/** @param commandName the name of the `raftarium` command in the printed instructions. */
export function init(args: readonly string[], commandName: string): Promise<number> {
  return runCommand(async () => {
    const command = createInitCommand();
    const {
      port,
      hosts,
      tls = false,
      control = false,
      manualBootstrap = false,
    } = parseArguments<ParsedFlags>(command, args);
    if (hosts === undefined && (tls || control)) {
      command.error("error: expected --tls and --control together with --hosts, got them alone");
    }
    const directory = resolve(command.args[0] ?? ".");
    const instructions = { commandName, manualBootstrap };
    const generate = async (): Promise<string> => {
      if (hosts === undefined) return initLocal(directory, port, instructions);
      const token = randomBytes(16).toString("hex");
      const options = { hosts: parseHosts(hosts, port), port, tls, control, token };
      return initHosts(directory, options, instructions);
    };
    try {
      printLine(process.stdout, (await generate()).trimEnd());
      return 0;
    } catch (error) {
      printLine(process.stderr, (error as Error).message);
      return EXIT_USAGE;
    }
  });
}
