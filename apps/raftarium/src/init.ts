/** `raftarium init [DIR]`: the files of a cluster that is started by hand, on one machine or several. */
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { parseArgs } from "node:util";
import { visible } from "@raftarium/bytes";
import { isAddress } from "@raftarium/server/base/address";
import { fileOf, fileOfHost, NODES, quoted, type HostsOptions } from "./init-words.ts";
import { TYPED } from "./typed.ts";

const HELP = `raftarium init [DIR]: write configuration files for three nodes on this machine, or for several

Without DIR they go to the current folder. Nothing that is there is overwritten.

  --port P        node 1 listens there, the others on the next ports (default 7101)
  --hosts A,B,C   one node on each of these machines instead, all on that port; and a token for
                  pages that watch them
  --tls           with --hosts: the nodes use TLS, with A.crt, A.key and ca.crt (docs/security.md)
  --control       with --hosts: a page with the token may also cut links, slow time down and freeze it
`;

const EXIT_USAGE = 64;
const PORT = 7101;
const PORT_MAX = 65_535 - NODES.length;

/** @throws Error if one of the files is there already. */
function write(
  directory: string,
  files: ReadonlyMap<string, string>,
  mode = 0o666,
): readonly string[] {
  const paths = [...files.keys()].map((name) => join(directory, name));
  const taken = paths.filter((path) => existsSync(path));
  if (taken.length > 0) {
    throw new Error(
      `cannot write the configuration: expected none in ${directory}, found ${taken.join(", ")}; ` +
        "name another folder",
    );
  }
  mkdirSync(directory, { recursive: true });
  for (const [name, text] of files) writeFileSync(join(directory, name), text, { mode });
  return paths.map((path) => relative(process.cwd(), path));
}

function init(directory: string, port: number): string {
  const files = NODES.map((id) => [`node${id}.yaml`, fileOf(id, directory, port)] as const);
  const typed = write(directory, new Map(files));
  // The client looks at the usual ports by itself.
  const where = port === PORT ? "" : `--endpoints 127.0.0.1:${port} `;
  return `Wrote ${typed.join(", ")}.

Start each node in a terminal of its own:
${typed.map((path) => `  ${TYPED} node --config ${quoted(path)}`).join("\n")}

Then, in another:
  ${TYPED} client ${where}put fruit pear
  ${TYPED} client ${where}status
`;
}

/** For one node on each host. */
function initHosts(directory: string, options: HostsOptions): string {
  const { hosts, port, tls, token } = options;
  const files = hosts.map((host) => [`${host}.yaml`, fileOfHost(host, options)] as const);
  // The token is in all of them.
  const typed = write(directory, new Map([...files, ["watch.token", `${token}\n`]]), 0o600);
  const certified = tls ? " --cacert ca.crt --cert CLIENT.crt --key CLIENT.key" : "";
  const needed = tls ? `, with ca.crt and its certificate (${hosts[0]}.crt, ${hosts[0]}.key),` : "";
  return `Wrote ${typed.join(", ")}.

Copy each file to its machine${needed} and start the node there:
${hosts.map((host) => `  ${host}: ${TYPED} node --config ${host}.yaml`).join("\n")}

Then, from any machine:
  ${TYPED} client --endpoints ${hosts[0]}:${port}${certified} status
  ${TYPED} attach ${hosts[0]}:${port}${certified} --token-file ${quoted(typed.at(-1) ?? "")}
`;
}

/** @throws Error if these are no machines for a cluster. */
function parseHosts(text: string, port: number): readonly string[] {
  const hosts = text.split(",").map((host) => host.trim());
  const wrong = hosts.find((host, at) => !isAddress(`${host}:${port}`) || hosts.indexOf(host) < at);
  if (wrong === undefined) return hosts;
  throw new Error(
    `expected --hosts to be different names or IP addresses, as in pi1,pi2,pi3, got '${wrong}'`,
  );
}

try {
  const { values, positionals } = parseArgs({
    options: {
      port: { type: "string", default: String(PORT) },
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
  if (positionals.length > 1) throw new Error(`expected one folder, got ${positionals.join(" ")}`);
  const { hosts, tls, control } = values;
  if (hosts === undefined && (tls || control)) {
    throw new Error("expected --tls and --control together with --hosts, got them alone");
  }
  const directory = resolve(positionals[0] ?? ".");
  const done = (): string => {
    if (hosts === undefined) return init(directory, port);
    const token = randomBytes(16).toString("hex");
    return initHosts(directory, { hosts: parseHosts(hosts, port), port, tls, control, token });
  };
  process.stdout.write(visible(values.help ? HELP : done(), "\n"));
} catch (error) {
  process.stderr.write(`${visible((error as Error).message, "\n")}\n`);
  process.exitCode = EXIT_USAGE;
}
