/**
 * Implements `raftarium init [DIR]`, which writes the configuration files for a cluster on one or
 * several hosts.
 */
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { parseArgs } from "node:util";
import { escapeControlCharacters } from "@raftarium/bytes";
import { isAddress } from "@raftarium/server/base/address";
import { localConfig, hostConfig, NODES, shellQuote, type HostsOptions } from "./init-templates.ts";

/** The command name to print in instructions. Under npx, `raftarium` is not on the user's PATH. */
const COMMAND_NAME = process.env["npm_command"] === "exec" ? "npx raftarium" : "raftarium";

const HELP = `raftarium init [DIR]: generate configuration files for three local nodes, or for several hosts

DIR defaults to the current directory. Existing files are never overwritten.

  --port P        port of node 1; the other nodes use the following ports (default: 7101)
  --hosts A,B,C   configure one node on each of these hosts, all on the same port, and generate
                  a token for attaching the web UI
  --tls           with --hosts: enable TLS using A.crt, A.key and ca.crt (see docs/security.md)
  --control       with --hosts: allow the web UI to cut links, and to slow down or freeze time
`;

const EXIT_USAGE = 64;
const DEFAULT_PORT = 7101;
const PORT_MAX = 65_535 - NODES.length;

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

function init(directory: string, port: number): string {
  const files = NODES.map((id) => [`node${id}.yaml`, localConfig(id, directory, port)] as const);
  const paths = write(directory, new Map(files));
  // The client tries the default ports by itself, so only other ports need `--endpoints`.
  const endpointsFlag = port === DEFAULT_PORT ? "" : `--endpoints 127.0.0.1:${port} `;
  return `Wrote ${paths.join(", ")}.

Start each node in a separate terminal:
${paths.map((path) => `  ${COMMAND_NAME} node --config ${shellQuote(path)}`).join("\n")}

Then, in another terminal:
  ${COMMAND_NAME} client ${endpointsFlag}put fruit pear
  ${COMMAND_NAME} client ${endpointsFlag}status
`;
}

/**
 * Writes a configuration file for each host and the token file, and returns the instructions to
 * print.
 */
function initHosts(directory: string, options: HostsOptions): string {
  const { hosts, port, tls, token } = options;
  const files = hosts.map((host) => [`${host}.yaml`, hostConfig(host, options)] as const);
  // Only the owner may read the files, because all of them contain the token.
  const paths = write(directory, new Map([...files, ["watch.token", `${token}\n`]]), 0o600);
  const tlsFlags = tls ? " --cacert ca.crt --cert CLIENT.crt --key CLIENT.key" : "";
  const tlsFilesText = tls
    ? `, with ca.crt and its certificate (${hosts[0]}.crt, ${hosts[0]}.key),`
    : "";
  return `Wrote ${paths.join(", ")}.

Copy each file to its host${tlsFilesText} and start the node there:
${hosts.map((host) => `  ${host}: ${COMMAND_NAME} node --config ${host}.yaml`).join("\n")}

Then, from any host:
  ${COMMAND_NAME} client --endpoints ${hosts[0]}:${port}${tlsFlags} status
  ${COMMAND_NAME} attach ${hosts[0]}:${port}${tlsFlags} --token-file ${shellQuote(paths.at(-1) ?? "")}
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

try {
  const { values, positionals } = parseArgs({
    options: {
      port: { type: "string", default: String(DEFAULT_PORT) },
      hosts: { type: "string" },
      tls: { type: "boolean", default: false },
      control: { type: "boolean", default: false },
      help: { type: "boolean", short: "h", default: false },
    },
    allowPositionals: true,
  });
  const port = Number(values.port);
  if (!Number.isInteger(port) || port < 1 || port > PORT_MAX) {
    throw new Error(`expected --port to be a number from 1 to ${PORT_MAX}, got ${values.port}`);
  }
  if (positionals.length > 1)
    throw new Error(`expected one directory, got ${positionals.join(" ")}`);
  const { hosts, tls, control } = values;
  if (hosts === undefined && (tls || control)) {
    throw new Error("expected --tls and --control together with --hosts, got them alone");
  }
  const directory = resolve(positionals[0] ?? ".");
  const generate = (): string => {
    if (hosts === undefined) return init(directory, port);
    const token = randomBytes(16).toString("hex");
    return initHosts(directory, { hosts: parseHosts(hosts, port), port, tls, control, token });
  };
  process.stdout.write(escapeControlCharacters(values.help ? HELP : generate(), "\n"));
} catch (error) {
  process.stderr.write(`${escapeControlCharacters((error as Error).message, "\n")}\n`);
  process.exitCode = EXIT_USAGE;
}
