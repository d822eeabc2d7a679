/** Defines the global options and resolves them against their environment variables. */
import { credentialsOf, readEnvironmentVariable } from "@raftarium/client/credentials";
import { InvalidArgumentError, Option, type Command } from "commander";
import { DEFAULT_ENDPOINTS, DEFAULT_PLAYGROUND, parseEndpoints, parseUrl } from "../endpoints.ts";
import type { CliIo } from "../io.ts";
import type { GlobalOptions } from "../context.ts";
import { parseChoice, parseTimeout, type TimeoutOption } from "../text.ts";
import { REFUSED_OFFLINE } from "./unused-options.ts";

/** The default timeout is long enough for an election in a slowed-down playground. */
const DEFAULT_TIMEOUT: TimeoutOption = { callMs: 30_000, checkMs: 30_000 };

/**
 * Returns the two environment variables for an option, in order of precedence. A command-line flag
 * overrides both.
 */
const variablesFor = (option: string): readonly string[] =>
  ["RAFTARIUM", "ETCDCTL"].map((program) => `${program}_${option.toUpperCase()}`);

/** The help texts of the TLS options, which have the same names as in etcdctl. */
const TLS_OPTIONS = {
  cacert: "verify the nodes' TLS certificates using this CA bundle",
  cert: "identify the client using this TLS certificate file",
  key: "identify the client using this TLS key file",
} as const;

const SHARED_OPTIONS: readonly string[] = [
  "endpoints",
  "user",
  "password",
  "authJwtToken",
  ...Object.keys(TLS_OPTIONS),
  "playground",
  "output",
  "timeout",
];

export function addGlobalOptions(program: Command): void {
  program
    .addOption(
      new Option(
        "--endpoints <list>",
        `gRPC endpoints as host:port,host:port…; also read from ${variablesFor("endpoints").join(" or ")}`,
      )
        .argParser(parseEndpoints)
        .default(DEFAULT_ENDPOINTS, "127.0.0.1:7101 to 7105"),
    )
    .option(
      "--user <name[:password]>",
      "user name for authentication (prompts if no password is supplied)",
    )
    .option(
      "--password <password>",
      `password for authentication; also read from ${variablesFor("password").join(" or ")}`,
    )
    .option("--auth-jwt-token <token>", "JSON Web Token for authentication, instead of --user")
    .option("--cacert <file>", TLS_OPTIONS.cacert)
    .option("--cert <file>", TLS_OPTIONS.cert)
    .option("--key <file>", TLS_OPTIONS.key)
    .option(
      "--playground <url>",
      "URL of the playground, for fault injection commands",
      parseUrl,
      DEFAULT_PLAYGROUND,
    )
    .option(
      "--output <format>",
      "output format: text or json",
      parseChoice(["text", "json"]),
      "text",
    )
    .addOption(
      new Option(
        "--timeout <duration>",
        "timeout for a request including its retries, such as 500ms, 5s or 1m; if given, it " +
          "also limits how long lock and elect wait, and how long watch waits for its first response",
      )
        .argParser(parseTimeout)
        .default(DEFAULT_TIMEOUT, "30s"),
    );
}

/**
 * Returns the global options to list in a subcommand's help. Top-level flags such as `--action` and
 * `--version` are excluded, as are the options that the subcommand refuses.
 */
export function globalOptionsForHelp(command: Command): Option[] {
  const { parent } = command;
  if (parent === null) return [];
  const refused = REFUSED_OFFLINE.get(command.name()) ?? [];
  const accepted = SHARED_OPTIONS.filter((name) => !refused.includes(name));
  const own = parent.options.filter((option) => accepted.includes(option.attributeName()));
  return [...own, ...globalOptionsForHelp(parent)];
}

/** Resolves the global options from flags and the environment. Warns if `--timeout` has no unit. */
export function globalOptionsOf(
  program: Command,
  io: Pick<CliIo, "env" | "printError">,
): GlobalOptions {
  const options = program.opts<
    Omit<GlobalOptions, "user" | "waitMsMax"> & { user?: string; password?: string }
  >();
  const { bare } = options.timeout;
  if (bare !== undefined) {
    io.printError(
      `warning: --timeout ${bare} is ${bare} ms for a call, but ${bare} s for check-history; ` +
        `write ${bare}ms or ${bare}s`,
    );
  }
  const fromEnvironment = (option: string): string | undefined =>
    variablesFor(option).find((name) => (io.env[name] ?? "") !== "");
  const usesDefaultEndpoints = program.getOptionValueSource("endpoints") === "default";
  const endpointsVariable = fromEnvironment("endpoints");
  const files = Object.keys(TLS_OPTIONS).map((option) => {
    const isActionKey = option === "key" && program.getOptionValue("action") !== undefined;
    const file = isActionKey ? undefined : (program.getOptionValue(option) as string | undefined);
    // The TLS environment variables apply only to endpoints that were given explicitly, and not to
    // the default endpoints of a playground.
    const variable =
      usesDefaultEndpoints && endpointsVariable === undefined ? undefined : fromEnvironment(option);
    return [option, file ?? io.env[variable ?? ""]] as const;
  });
  const user = credentialsOf(options, io.env);
  // A `--user` flag overrides a token in the environment.
  const authJwtToken =
    options.authJwtToken ??
    (options.user === undefined ? readEnvironmentVariable(io.env, "AUTH_JWT_TOKEN") : undefined);
  const waitMsMax = options.timeout === DEFAULT_TIMEOUT ? null : options.timeout.callMs;
  const complete = { ...options, waitMsMax, user, authJwtToken, ...Object.fromEntries(files) };
  if (!usesDefaultEndpoints || endpointsVariable === undefined) return complete;
  try {
    const endpoints = parseEndpoints(io.env[endpointsVariable] ?? "");
    return { ...complete, endpoints };
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error;
    return program.error(`error: ${endpointsVariable}: ${error.message}`);
  }
}
