/**
 * Implements `raftarium init [DIR]`, which writes the configuration files for a cluster on one or
 * several hosts.
 */
import { randomBytes } from "node:crypto";
import { lstatSync, mkdirSync, writeFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { Option, type Command } from "commander";
import { issueAuthority, issueCertificates } from "@raftarium/certificates/directory";
import { requireHost } from "@raftarium/certificates/host-names";
import { bracketHost, isAddress } from "@raftarium/server/base/address";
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
import {
  localConfig,
  hostConfig,
  LOCAL_NODE_IDS,
  type HostsOptions,
  type Security,
} from "./init-templates.ts";

const DEFAULT_PORT = 7101;

interface ParsedFlags {
  readonly port: number;
  readonly hosts?: string;
  readonly tls?: true;
  readonly insecure?: true;
  readonly control?: true;
  readonly manualBootstrap?: true;
}

/** Defines the arguments and options of `raftarium init`. */
export function createInitCommand(): Command {
  return defineCommand("raftarium init")
    .description("Create a cluster of three local nodes, or generate the files for several hosts.")
    .argument("[dir]", "directory for the files; existing files are never overwritten", ".")
    .option(
      "--port <port>",
      "port of node 1; the other nodes use the following ports",
      integerParser(1, PORT_MAX - LOCAL_NODE_IDS.length),
      DEFAULT_PORT,
    )
    .option(
      "--hosts <list>",
      "configure one node on each of these hosts (A,B,C), all on the same port, and generate " +
        "certificates and a token for attaching the web UI",
    )
    .option(
      "--tls",
      "with --hosts: use your own A.crt, A.key and ca.crt (docs/guides/tls-and-auth.md)",
    )
    .addOption(
      new Option(
        "--insecure",
        "with --hosts: use no TLS, so that anyone who reaches a node can read and change all data",
      ).conflicts("tls"),
    )
    .option(
      "--control",
      "with --hosts: allow the web UI to inject link, disk and clock faults, and to slow down or freeze time",
    )
    .option(
      "--manual-bootstrap",
      "leave the local data directories empty, for a restore or for 'raftarium node --bootstrap'",
    );
}

interface LocalOptions {
  readonly cluster: string;
  readonly port: number;
  readonly manualBootstrap: boolean;
}

/**
 * Writes the files and returns their relative paths. Throws if any of them already exists.
 *
 * @param reserved the names of other files that the caller will create
 */
function write(
  directory: string,
  files: ReadonlyMap<string, string>,
  reserved: readonly string[],
  mode = 0o666,
): readonly string[] {
  const existing = [...files.keys(), ...reserved]
    .map((name) => join(directory, name))
    .filter((path) => lstatSync(path, { throwIfNoEntry: false }) !== undefined);
  if (existing.length > 0) {
    throw new Error(
      `cannot write the configuration: expected none in ${directory}, found ${existing.join(", ")}; ` +
        "choose another directory",
    );
  }
  mkdirSync(directory, { recursive: true });
  for (const [name, text] of files) writeFileSync(join(directory, name), text, { mode });
  return [...files.keys()].map((name) => relative(process.cwd(), join(directory, name)));
}

/** Writes the files of three local nodes, founds their cluster, and returns the instructions to print. */
async function initLocal(
  directory: string,
  { cluster, port, manualBootstrap }: LocalOptions,
  commandName: string,
): Promise<string> {
  const files = LOCAL_NODE_IDS.map(
    (id) => [`node${id}.yaml`, localConfig(id, cluster, directory, port)] as const,
  );
  const dataDirs = LOCAL_NODE_IDS.map((id) => `node-${id}`);
  const paths = write(directory, new Map(files), manualBootstrap ? [] : dataDirs);
  if (!manualBootstrap) await bootstrapAll(paths.map((path) => loadConfig(path).config));
  const founding = manualBootstrap
    ? `Found the cluster once:\n  ${commandName} node --bootstrap ${paths.map(shellQuote).join(" ")}`
    : `Founded the cluster ${cluster} in the nodes' data directories.`;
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

/** Writes each host's files and the token file, and returns the instructions to print. */
async function initHosts(
  directory: string,
  options: HostsOptions,
  commandName: string,
): Promise<string> {
  const { cluster, hosts, port, security, token } = options;
  const names = security === "issued" ? ["ca", ...hosts, "client"] : [];
  const issued = names.flatMap((name) => [`${name}.crt`, `${name}.key`]);
  if (new Set(names.map(requireHost)).size < names.length) {
    throw new Error(
      "expected --hosts to differ from each other and from 'ca' and 'client', which name " +
        `certificates, got ${hosts.join()}; use full host names or IP addresses`,
    );
  }
  const files = hosts.map((host) => [`${host}.yaml`, hostConfig(host, options)] as const);
  // Only the owner may read the files, because all of them contain the token.
  const paths = write(directory, new Map([...files, ["watch.token", `${token}\n`]]), issued, 0o600);
  if (security === "issued") {
    issueAuthority(directory, `${cluster} CA`);
    await issueCertificates(directory, "node", hosts);
    await issueCertificates(directory, "client", ["client"]);
  }
  const pathOf = (name: string): string => shellQuote(relative(".", join(directory, name)));
  const withCertificate = `, with ca.crt and its certificate (${hosts[0]}.crt, ${hosts[0]}.key).`;
  const [copying, tlsFlags] = {
    issued: [
      `${withCertificate}\nKeep ca.key off these hosts. The certificates expire in two years, and\n'${commandName} certificate' renews them with that key.`,
      ` --cacert ${pathOf("ca.crt")} --cert ${pathOf("client.crt")} --key ${pathOf("client.key")}`,
    ],
    own: [withCertificate, " --cacert ca.crt --cert CLIENT.crt --key CLIENT.key"],
    insecure: [". Without TLS, anyone who reaches a node can read and change all data.", ""],
  }[security];
  const commands = hosts.map(
    (host) => `${host}: ${commandName} node --config ${shellQuote(`${host}.yaml`)}`,
  );
  const endpoint = `${shellQuote(hosts[0]!)}:${port}`;
  return `Wrote ${[...paths, ...issued.map(pathOf)].join(", ")}.

Copy each configuration file to its host${copying}

Found the cluster once, in the directory in which each node will run:
  ${commands.map((line) => `${line} --bootstrap`).join("\n  ")}

Start each node:
  ${commands.join("\n  ")}

Then, from this directory:
  ${commandName} client --endpoints ${endpoint}${tlsFlags} status
  ${commandName} attach ${security === "insecure" ? "http://" : ""}${endpoint}${tlsFlags} --token-file ${pathOf("watch.token")}
`;
}

/** Parses `--hosts`. Throws if a host is invalid or repeated. */
function parseHosts(text: string, port: number): readonly string[] {
  const hosts = text.split(",").map((host) => bracketHost(host.trim()));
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
      insecure = false,
      control = false,
      manualBootstrap = false,
    } = parseArguments<ParsedFlags>(command, args);
    if (hosts === undefined && (tls || insecure || control)) {
      command.error(
        "error: expected --tls, --insecure and --control together with --hosts, got them alone",
      );
    }
    const directory = resolve(command.args[0] ?? ".");
    // A name of its own keeps the nodes out of any other cluster at the same addresses.
    const common = { cluster: `cluster-${randomBytes(4).toString("hex")}`, port };
    const generate = async (): Promise<string> => {
      if (hosts === undefined)
        return initLocal(directory, { ...common, manualBootstrap }, commandName);
      const token = randomBytes(16).toString("hex");
      const security: Security = insecure ? "insecure" : tls ? "own" : "issued";
      const options = { ...common, hosts: parseHosts(hosts, port), security, control, token };
      return initHosts(directory, options, commandName);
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
