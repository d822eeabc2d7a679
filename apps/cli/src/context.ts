/** The context passed to every command: global options, connections and output helpers. */
import type {
  DescMessage,
  DescMethodUnary,
  MessageInitShape,
  MessageShape,
} from "@bufbuild/protobuf";
import { formatCallFailure } from "@raftarium/client";
import type { Failure, Outcome, RaftClient } from "@raftarium/client";
import { connectNodes, connectPlayground } from "@raftarium/client/connect";
import { refusePlainText, type Credentials } from "@raftarium/client/credentials";
import { AUTH_FAILED_ERROR, MISSING_TOKEN_ERROR } from "@raftarium/client/login";
import { sanitizeOutput } from "@raftarium/system";
import { EXIT_CODE, type ExitCode } from "./exit-code.ts";
import type { CliIo } from "./io.ts";

import { createBytesFormatter, escapedJson, formatBytes, type TimeoutOption } from "./text.ts";
import { createAuthenticator, type ClientCredentials } from "./authentication.ts";

export interface GlobalOptions {
  readonly endpoints: readonly string[];
  readonly user?: Credentials | undefined;
  /** If set, this token is sent instead of logging in as `user`. */
  readonly authJwtToken?: string | undefined;
  readonly cacert?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly playground: string;
  readonly output: "text" | "json";
  readonly timeout: TimeoutOption;
  /**
   * The value of `--timeout` in milliseconds, or null if it was not given. Without it, commands
   * such as `lock` and `watch` wait indefinitely.
   */
  readonly waitMsMax: number | null;
}

/** The endpoints of a cluster and the credentials for connecting to it. */
interface ClusterAccess extends Pick<GlobalOptions, "endpoints" | "cacert" | "cert" | "key"> {
  readonly authenticate: () => Promise<ClientCredentials>;
  /** Cancels requests in flight. Null if they must not be canceled. */
  readonly signal: AbortSignal | null;
}

/**
 * The connect timeout without `--timeout`: long enough for a cluster that is starting, but short
 * enough to fail fast if none is running.
 */
const CONNECT_TIMEOUT_MS = 2000;

/** Long output is written in batches of about this many characters, and never held as a whole. */
const BATCH_LENGTH = 32 * 1024;

/** The text of a response: one string, a sequence of lines, or null for no output. */
type ResponseText = string | Iterable<string> | null;

/** The context of a single command invocation. */
export type CommandContext = ReturnType<typeof createCommandContext>;

/** Runs a command with the global options, and uses its result as the exit code. */
export type RunCommand = (act: (context: CommandContext) => Promise<number>) => Promise<void>;

export function createCommandContext(io: CliIo, options: GlobalOptions) {
  const json = (value: unknown): void => io.write(`${escapedJson(value)}\n`);
  const line = (text: string): void => printLines(io, [text]);
  const asJson = options.output === "json";
  const format = asJson ? formatBytes : createBytesFormatter(io);
  const readCredentials = createAuthenticator(options, io);
  const requireSafeEndpoints = (): void => {
    if (tlsOf(options) === undefined) refusePlainText(options.endpoints, "--cacert");
  };
  const authenticate = async (): Promise<ClientCredentials> => {
    if ((options.user ?? options.authJwtToken) !== undefined) requireSafeEndpoints();
    return readCredentials();
  };
  // Reading `io.signal` installs a SIGINT handler, so it is read only when a request begins.
  const connectOptions = async () => ({
    ...(await readCredentials()),
    timeoutMs: options.timeout.callMs,
    signal: io.signal,
    tls: tlsOf(options),
  });

  /** Once a command has reported a success, it can no longer claim to have had no effect. */
  let hasSucceeded = false;

  function failure(reported: Failure): ExitCode {
    const failed: Failure = hasSucceeded ? { ...reported, outcome: "unknown" } : reported;
    const { outcome, code, endpoint } = failed;
    if (asJson) json(failed);
    else {
      io.printError(
        `${outcome}: ${code}: ${formatCallFailure(failed)}${endpoint === "" ? "" : ` (${endpoint})`}`,
      );
      for (const hint of hintsFor(failed, options)) io.printError(hint);
    }
    return EXIT_CODE[outcome];
  }

  /**
   * Prints a response as text or JSON, or prints the failure. Prints nothing if `toText` returns
   * null.
   */
  function report<Value>(
    outcome: Outcome<Value>,
    toText: (value: Value) => ResponseText,
    toJson: (value: Value) => object,
  ): ExitCode {
    if (outcome.outcome !== "ok") return failure(outcome);
    hasSucceeded = true;
    if (asJson) json({ outcome: "ok", ...toJson(outcome.value) });
    else {
      const text = toText(outcome.value);
      if (text !== null) printLines(io, typeof text === "string" ? [text] : text);
    }
    return EXIT_CODE.ok;
  }

  /**
   * Connects to the cluster, runs `act` and closes the connection.
   * @param access overrides the endpoints, credentials and abort signal of the command line
   */
  const withClient = <Result>(
    act: (client: RaftClient) => Promise<Result>,
    access: ClusterAccess = { ...options, authenticate, signal: io.signal },
  ): Promise<Result> => withConnection(options, access, act);

  return {
    io,
    options,
    json,
    line,
    failure,
    withClient,
    authenticate,
    /** Returns the signal that ends a command that prints until it is interrupted or has no reader. */
    createStopSignal: (): AbortSignal => AbortSignal.any([io.signal, io.outputClosed]),
    /** Throws a CredentialsError unless every endpoint may receive a password or a token. */
    requireSafeEndpoints,
    /** Formats a key or a value. With JSON output, that text is discarded, and needs no warning. */
    format,
    /** Prints a single value and a line break. A pipe gets the value's bytes unchanged. */
    printValue: (value: Uint8Array): void => {
      if (!io.terminal) io.write(value);
      line(io.terminal ? format(value) : "");
    },
    /** Prints one result, as text or as JSON. */
    print: (text: string, value: object): void => (asJson ? json(value) : line(text)),
    /** Reports the failure of a command that is more than a single request. */
    fail: (message: string, outcome: "failed" | "unknown" = "failed"): ExitCode => {
      io.printError(message);
      if (asJson) json({ outcome, message });
      return EXIT_CODE[outcome];
    },
    /** Reports a usage error that is detected only while the command runs. */
    usage: (text: string): ExitCode => {
      io.printError(`error: ${text}`);
      return EXIT_CODE.usage;
    },
    /** Sends a request to the cluster and prints the response. */
    callCluster: async <Value>(
      send: (client: RaftClient) => Promise<Outcome<Value>>,
      toText: (value: Value) => ResponseText,
      toJson: (value: Value) => object,
    ): Promise<ExitCode> => report(await withClient(send), toText, toJson),
    /** Sends a request to the playground, without retries, and prints the response. */
    callPlayground: async <I extends DescMessage, O extends DescMessage>(
      method: DescMethodUnary<I, O>,
      request: MessageInitShape<I>,
      toText: (value: MessageShape<O>) => string,
      toJson: (value: MessageShape<O>) => object = () => ({}),
    ): Promise<ExitCode> => {
      const { client } = connectPlayground(options.playground, await connectOptions());
      const outcome = await client.call(method, request, { attemptsMax: 1 });
      return report(outcome, toText, toJson);
    },
  };
}

function printLines(io: CliIo, texts: Iterable<string>): void {
  const stream = { isTTY: io.terminal };
  let batch = "";
  for (const text of texts) {
    batch += `${sanitizeOutput(text, stream)}\n`;
    if (batch.length < BATCH_LENGTH) continue;
    io.write(batch);
    batch = "";
  }
  if (batch !== "") io.write(batch);
}

/** Returns advice on what to do after a failed request. */
function hintsFor({ outcome, code, message }: Failure, { cert, user }: GlobalOptions): string[] {
  return [
    message.startsWith("this cluster runs a custom state machine") &&
      "On the command line, use propose and query.",
    message.includes("ECONNREFUSED") &&
      "The connection was refused. Check that the cluster is running, and check --endpoints or --playground.",
    code === "permission denied" &&
      !message.startsWith("etcdserver") &&
      "This web UI requires its token. Pass the full URL that it printed to --playground.",
    message === AUTH_FAILED_ERROR &&
      user?.password === "" &&
      "The password is empty, which Raftarium never accepts. Pass the user's password, or set one with 'etcdctl user passwd'.",
    message === MISSING_TOKEN_ERROR && "Auth is enabled. Name a user with --user.",
    message === MISSING_TOKEN_ERROR &&
      cert !== undefined &&
      `The common name of the certificate ${cert} is not a user. To log in with the certificate alone, add a user of that name.`,
    outcome === "unknown" &&
      "It may have taken effect, or may still do so. Check the state before you retry.",
  ].filter((hint) => hint !== false);
}

/** Returns the TLS files, or undefined if no certificate option was given. */
function tlsOf({ cacert, cert, key }: Pick<ClusterAccess, "cacert" | "cert" | "key">) {
  const isSecure = [cacert, cert, key].some((file) => file !== undefined);
  return isSecure ? { trustedCaFile: cacert, certFile: cert, keyFile: key } : undefined;
}

async function withConnection<Result>(
  { timeout, waitMsMax }: GlobalOptions,
  access: ClusterAccess,
  act: (client: RaftClient) => Promise<Result>,
): Promise<Result> {
  const { endpoints, authenticate, signal } = access;
  const { client, close } = connectNodes(endpoints, {
    timeoutMs: timeout.callMs,
    ...(signal !== null && { signal }),
    ...(await authenticate()),
    tls: tlsOf(access),
    program: "raft-client",
    connectMs: waitMsMax ?? CONNECT_TIMEOUT_MS,
  });
  try {
    return await act(client);
  } finally {
    close();
  }
}
