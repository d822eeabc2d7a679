/** Options that every command has, and what the environment says in their place. */
import { credentialsOf, variableOf } from "@raftarium/client/credentials";
import { InvalidArgumentError, Option, type Command } from "commander";
import { DEFAULT_ENDPOINTS, DEFAULT_PLAYGROUND, parseEndpoints, parseUrl } from "../connection.ts";
import type { Io } from "../io.ts";
import type { GlobalOptions } from "../context.ts";
import { parseChoice, parseTimeout, type Timeout } from "../text.ts";

/** Long enough for an election in slow motion. */
const TIMEOUT: Timeout = { callMs: 30_000, checkMs: 30_000 };

/** The first that is set counts; the option wins over both. */
const variablesFor = (option: string): readonly string[] =>
  ["RAFTARIUM", "ETCDCTL"].map((program) => `${program}_${option.toUpperCase()}`);

/** etcdctl's names. */
const CERTIFICATES = {
  cacert: "the CA that signed the nodes' certificates (TLS)",
  cert: "this client's certificate, if the nodes ask for one",
  key: "the file with its key",
} as const;

const SHARED: readonly string[] = [
  "endpoints",
  "user",
  "password",
  "authJwtToken",
  ...Object.keys(CERTIFICATES),
  "playground",
  "output",
  "timeout",
];

export function addGlobalOptions(program: Command): void {
  program
    .addOption(
      new Option(
        "--endpoints <list>",
        `nodes to ask: host:port,host:port…; without it ${variablesFor("endpoints").join(", else ")}`,
      )
        .argParser(parseEndpoints)
        .default(DEFAULT_ENDPOINTS, "127.0.0.1:7101 to 7105"),
    )
    .option(
      "--user <name[:password]>",
      "who asks, where users have rights; without a password it is asked for",
    )
    .option(
      "--password <password>",
      `the password of --user; default: ${variablesFor("password").join(", else ")}`,
    )
    .option("--auth-jwt-token <token>", "a JSON Web Token, in place of --user")
    .option("--cacert <file>", CERTIFICATES.cacert)
    .option("--cert <file>", CERTIFICATES.cert)
    .option("--key <file>", CERTIFICATES.key)
    .option("--playground <url>", "the playground, for faults", parseUrl, DEFAULT_PLAYGROUND)
    .option("--output <format>", "text or json", parseChoice(["text", "json"]), "text")
    .addOption(
      new Option("--timeout <duration>", "for the whole call: 500ms, 5s, 1m")
        .argParser(parseTimeout)
        .default(TIMEOUT, "30s"),
    );
}

/** For the help of each command: --action and --version make sense without one only. */
export function sharedOptions({ parent }: Command): Option[] {
  if (parent === null) return [];
  const own = parent.options.filter((option) => SHARED.includes(option.attributeName()));
  return [...own, ...sharedOptions(parent)];
}

/** What was typed, or is in the environment; warns of what can be taken in two ways. */
export function globalOptionsOf(program: Command, io: Pick<Io, "env" | "complain">): GlobalOptions {
  const options = program.opts<
    Omit<GlobalOptions, "user"> & { user?: string; password?: string }
  >();
  const { bare } = options.timeout;
  if (bare !== undefined) {
    io.complain(
      `warning: --timeout ${bare} is ${bare} ms for a call, but ${bare} s for check-history; ` +
        `write ${bare}ms or ${bare}s`,
    );
  }
  const fromEnvironment = (option: string): string | undefined =>
    variablesFor(option).find((name) => (io.env[name] ?? "") !== "");
  const isGuess = program.getOptionValueSource("endpoints") === "default";
  const named = fromEnvironment("endpoints");
  const files = Object.keys(CERTIFICATES).map((option) => {
    const isOther = option === "key" && program.getOptionValue("action") !== undefined;
    const file = isOther ? undefined : (program.getOptionValue(option) as string | undefined);
    // They are for the nodes that somebody named, not for those of a playground.
    const variable = isGuess && named === undefined ? undefined : fromEnvironment(option);
    return [option, file ?? io.env[variable ?? ""]] as const;
  });
  const user = credentialsOf(options, io.env);
  // A flag wins over the environment.
  const authJwtToken =
    options.authJwtToken ??
    (options.user === undefined ? variableOf(io.env, "AUTH_JWT_TOKEN") : undefined);
  const complete = { ...options, user, authJwtToken, ...Object.fromEntries(files) };
  if (!isGuess || named === undefined) return complete;
  try {
    return { ...complete, endpoints: parseEndpoints(io.env[named] ?? "") };
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error;
    return program.error(`error: ${named}: ${error.message}`);
  }
}
