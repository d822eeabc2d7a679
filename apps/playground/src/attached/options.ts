/** The command line of `raftarium attach`. */
import { credentialsOf, readSecret, withPassword } from "@raftarium/client/credentials";
import { parseToken, readTokenFile } from "@raftarium/grpc/token-file";
import { Command, InvalidArgumentError } from "commander";
import { saidErrors } from "@raftarium/system";
import {
  PORT_MAX,
  beyondHere,
  whole,
  withPageOptions,
  type PlaygroundOptions,
} from "../base/options.ts";

const EXAMPLES = `
Examples:
  raftarium attach 127.0.0.1:7101
  raftarium attach pi1:7101,pi2:7101 --token-file token.txt
  raftarium attach 127.0.0.1:7101 --user root

A node that listens beyond its own machine is watched only with its token: attach.token in its
configuration file. Here it is read from a file, or from RAFTARIUM_TOKEN.

The user and the password may also be in RAFTARIUM_USER and RAFTARIUM_PASSWORD, or in ETCDCTL_USER
and ETCDCTL_PASSWORD.`;

interface Typed extends Pick<PlaygroundOptions, "port" | "allowOrigin" | "keepRunning" | "dev"> {
  readonly listen: string;
  readonly user?: string;
  readonly password?: string;
  readonly tokenFile?: string;
  readonly agentTokenFile?: string;
  readonly cacert?: string;
  readonly cert?: string;
  readonly key?: string;
}

/** All that can be typed. */
export function createAttachCommand(): Command {
  const command = new Command()
    .configureOutput(saidErrors)
    .name("raftarium attach")
    .description(
      "Opens the page on nodes that run already, here or on other machines. One of them is enough: the\n" +
        "other members are found, those that join later, too.",
    )
    .argument("<addresses...>", "where some members listen: HOST:PORT", addresses)
    .option("--port <port>", "the page's port (0: any)", whole(0, PORT_MAX), 7100)
    .option(
      "--user <name[:password]>",
      "the user, if auth is enabled; prompts for a missing password",
    )
    .option("--password <password>", "the password of --user")
    .option("--token-file <file>", "what the nodes ask of those who watch them is in this file")
    .option(
      "--agent-token-file <file>",
      "what the agents on their machines ask of those who crash and restart them is in this file",
    )
    .option("--cacert <file>", "the CA that signed the certificates of nodes and agents (TLS)")
    .option("--cert <file>", "our own certificate")
    .option("--key <file>", "its key")
    .addHelpText("after", EXAMPLES);
  return withPageOptions(command);
}

/** @throws CommanderError: what there is to say has been written. */
export async function parseAttachOptions(args: readonly string[]): Promise<PlaygroundOptions> {
  const command = createAttachCommand();
  command.parse([...args], { from: "user" });
  const { user, password, tokenFile, agentTokenFile, cacert, cert, key, listen, ...options } =
    command.opts<Typed>();
  const token = tokenFile === undefined ? tokenInEnvironment() : read(command, tokenFile, "grpc");
  const credentials = credentialsOf({ user, password }, process.env);
  return {
    ...options,
    nodes: 0,
    dataDir: null,
    speed: 1,
    leaseReads: false,
    prefer: null,
    listen: beyondHere(listen),
    attach: {
      addresses: command.processedArgs[0] as readonly string[],
      token,
      user: credentials && (await withPassword(credentials, readSecret)),
      agentToken: agentTokenFile === undefined ? undefined : read(command, agentTokenFile, "http"),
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

function read(command: Command, file: string, protocol: "grpc" | "http"): string {
  try {
    return readTokenFile(file, protocol);
  } catch (error) {
    return command.error(`error: cannot read the token: ${(error as Error).message}`);
  }
}

/** Several may be one word, with commas between them. */
function addresses(text: string, before: readonly string[] = []): string[] {
  const found = text.split(",").filter((each) => each !== "");
  for (const each of found) {
    if (/^(\[[0-9a-f:.]+\]|[\w.-]+):\d{1,5}$/i.test(each) && URL.canParse(`http://${each}`))
      continue;
    throw new InvalidArgumentError(`Expected addresses such as 127.0.0.1:7101, got '${each}'.`);
  }
  return [...before, ...found];
}
