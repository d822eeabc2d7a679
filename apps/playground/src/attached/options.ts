/** Parses the command line of `raftarium attach`. */
import {
  credentialsOf,
  isImplicitRemote,
  readSecret,
  refusePlainText,
  withPassword,
} from "@raftarium/client/credentials";
import { parseToken, readTokenFile } from "@raftarium/grpc/token-file";
import { InvalidArgumentError, type Command } from "commander";
import {
  PORT_MAX,
  defineCommand,
  integerParser,
  parseArguments,
} from "@raftarium/system/command-line";
import {
  externalAddress,
  requireBothOrNeither,
  withWebUiOptions,
  type PlaygroundOptions,
} from "../base/options.ts";

const EXAMPLES = `
Examples:
  raftarium attach 127.0.0.1:7101
  raftarium attach pi1:7101,pi2:7101 --cacert ca.crt --token-file token.txt
  raftarium attach 127.0.0.1:7101 --user root

A node that listens on a non-loopback address requires its token, which is attach.token in its
configuration file. Pass the token with --token-file or in RAFTARIUM_TOKEN. If such a node has no
TLS, write its address as http://HOST:PORT, which sends the token and the password in plain text.

The user and the password may also be in RAFTARIUM_USER and RAFTARIUM_PASSWORD, or in ETCDCTL_USER
and ETCDCTL_PASSWORD.

With a user, a token or a certificate, the web UI needs the token in the printed URL.`;

const PLAIN_SCHEME = /^http:\/\//;

interface ParsedFlags extends Pick<
  PlaygroundOptions,
  "port" | "allowOrigin" | "keepRunning" | "dev"
> {
  readonly listen: string;
  readonly user?: string;
  readonly password?: string;
  readonly tokenFile?: string;
  readonly agentTokenFile?: string;
  readonly cacert?: string;
  readonly cert?: string;
  readonly key?: string;
}

/** Defines the arguments and options of `raftarium attach`. */
export function createAttachCommand(): Command {
  const command = defineCommand("raftarium attach")
    .description(
      "Serve the web UI for a cluster that is already running, on this or other hosts. One address is " +
        "enough: the other members are discovered, including those that join later.",
    )
    .argument("<addresses...>", "addresses of one or more members, as HOST:PORT", parseAddresses)
    .option(
      "--port <port>",
      "port of the web UI (0 picks a free port)",
      integerParser(0, PORT_MAX),
      7100,
    )
    .option(
      "--user <name[:password]>",
      "the user, if auth is enabled; prompts for a missing password",
    )
    .option("--password <password>", "the password of --user")
    .option("--token-file <file>", "file with the nodes' attach.token")
    .option(
      "--agent-token-file <file>",
      "file with the agents' token, which is needed to crash and restart nodes",
    )
    .option(
      "--cacert <file>",
      "CA certificate that signed the TLS certificates of the nodes and agents",
    )
    .option("--cert <file>", "TLS client certificate")
    .option("--key <file>", "private key for --cert")
    .addHelpText("after", EXAMPLES);
  return withWebUiOptions(command);
}

/** @throws CommanderError after printing the help text or a usage error. */
export async function parseAttachOptions(args: readonly string[]): Promise<PlaygroundOptions> {
  const command = createAttachCommand();
  const { user, password, tokenFile, agentTokenFile, cacert, cert, key, listen, ...options } =
    parseArguments<ParsedFlags>(command, args);
  requireBothOrNeither(command, "--cert-file", "--key-file");
  requireBothOrNeither(command, "--cert", "--key");
  const token =
    tokenFile === undefined ? tokenInEnvironment() : readToken(command, tokenFile, "grpc");
  const credentials = credentialsOf({ user, password }, process.env);
  const endpoints = command.processedArgs[0] as readonly string[];
  const addresses = endpoints.map((endpoint) => endpoint.replace(PLAIN_SCHEME, ""));
  const plain = addresses.filter((address, at) => address !== endpoints[at]);
  if ((cacert ?? cert) === undefined) {
    if ((token ?? credentials) !== undefined) refusePlainText(endpoints, "--cacert");
  } else if (plain.length > 0) {
    command.error("error: expected either http:// or --cacert and --cert, got both");
  }
  return {
    ...options,
    nodes: 0,
    dataDir: null,
    speed: 1,
    leaseReads: false,
    prefer: null,
    listen: externalAddress(listen),
    attach: {
      addresses,
      allowsPlainText: plain.some(isImplicitRemote),
      token,
      user: credentials && (await withPassword(credentials, readSecret)),
      agentToken:
        agentTokenFile === undefined ? undefined : readToken(command, agentTokenFile, "http"),
      cacert,
      cert,
      key,
    },
  };
}

function tokenInEnvironment(): string | undefined {
  const text = process.env["RAFTARIUM_TOKEN"];
  return text === undefined ? undefined : parseToken(text, "RAFTARIUM_TOKEN", "grpc");
}

function readToken(command: Command, file: string, protocol: "grpc" | "http"): string {
  try {
    return readTokenFile(file, protocol);
  } catch (error) {
    return command.error(`error: cannot read the token in ${file}: ${(error as Error).message}`);
  }
}

/** Parses one argument, which may be a comma-separated list of addresses. */
function parseAddresses(text: string, before: readonly string[] = []): string[] {
  const parsed = text.split(",").filter((each) => each !== "");
  for (const each of parsed) {
    const address = each.replace(PLAIN_SCHEME, "");
    if (/^(\[[0-9a-f:.]+\]|[\w.-]+):\d{1,5}$/i.test(address) && URL.canParse(`http://${address}`))
      continue;
    throw new InvalidArgumentError(`Expected addresses such as 127.0.0.1:7101, got '${each}'.`);
  }
  return [...before, ...parsed];
}
