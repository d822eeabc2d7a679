/** What every command has at hand: its options, its connections, and ways to report. */
import type {
  DescMessage,
  DescMethodUnary,
  MessageInitShape,
  MessageShape,
} from "@bufbuild/protobuf";
import { explain } from "@raftarium/client";
import type { CallKind, Failure, Outcome, RaftClient } from "@raftarium/client";
import { connectNodes, connectPlayground } from "@raftarium/client/connect";
import type { Credentials } from "@raftarium/client/credentials";
import { NO_TOKEN } from "@raftarium/client/login";
import { printed } from "@raftarium/system";
import { EXIT, type ExitCode } from "./exit-code.ts";
import type { Io } from "./io.ts";

import { escapedJson, type Timeout } from "./text.ts";
import { authenticationOf, type Authentication } from "./user.ts";

export interface GlobalOptions {
  readonly endpoints: readonly string[];
  readonly user?: Credentials | undefined;
  /** Takes the place of `user`. */
  readonly authJwtToken?: string | undefined;
  readonly cacert?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly playground: string;
  readonly output: "text" | "json";
  readonly timeout: Timeout;
}

/** Where nodes are, and as whom they are asked. */
export interface NodeAccess extends Pick<GlobalOptions, "endpoints" | "cacert" | "cert" | "key"> {
  readonly authenticate: () => Promise<Authentication>;
  /** null: calls end by themselves only. */
  readonly signal: AbortSignal | null;
}

/** Long enough for a cluster that is just starting, short enough for one that isn't there. */
const CONNECT_MS = 2000;

/** One run of one command. */
export type Context = ReturnType<typeof createContext>;

/** Runs a command with the program's own options; what it returns becomes the exit code. */
export type Run = (act: (context: Context) => Promise<number>) => Promise<void>;

export function createContext(io: Io, options: GlobalOptions) {
  const json = (value: unknown): void => io.write(`${escapedJson(value)}\n`);
  const line = (text: string): void => io.write(`${printed(text, { isTTY: io.terminal })}\n`);
  const asJson = options.output === "json";
  const authenticate = authenticationOf(options, io);
  // Reading `io.signal` takes over Ctrl-C, so it is read only when a call begins.
  const limits = async () => ({
    ...(await authenticate()),
    timeoutMs: options.timeout.callMs,
    signal: io.signal,
    tls: tlsOf(options),
  });

  function failure(failed: Failure): ExitCode {
    const { outcome, code, message, endpoint } = failed;
    if (asJson) json(failed);
    else {
      io.complain(
        `${outcome}: ${code}: ${explain(failed)}${endpoint === "" ? "" : ` (${endpoint})`}`,
      );
      const hints = [
        message.includes("ECONNREFUSED") &&
          "Nothing listens there. Does it run? --endpoints and --playground say where.",
        code === "permission denied" &&
          !message.startsWith("etcdserver") &&
          "A playground that was started with --listen wants the whole address it printed.",
        message === NO_TOKEN && "Auth is enabled. Name a user with --user.",
        outcome === "unknown" &&
          "It may have taken effect, or may yet. Look at the state before you try again.",
      ];
      for (const hint of hints) if (hint !== false) io.complain(hint);
    }
    return EXIT[outcome];
  }

  /** Prints the value of an outcome in either form, or why there is none; a text of null: nothing. */
  function report<Value>(
    outcome: Outcome<Value>,
    toText: (value: Value) => string | null,
    toJson: (value: Value) => object,
  ): ExitCode {
    if (outcome.outcome !== "ok") return failure(outcome);
    if (asJson) json({ outcome: "ok", ...toJson(outcome.value) });
    else {
      const text = toText(outcome.value);
      if (text !== null) line(text);
    }
    return EXIT.ok;
  }

  /** @param place other nodes than those of the command line, or calls that Ctrl-C doesn't end */
  const withNodes = <Result>(
    act: (client: RaftClient) => Promise<Result>,
    place: NodeAccess = { ...options, authenticate, signal: io.signal },
  ): Promise<Result> => connected(options.timeout.callMs, place, act);

  return {
    io,
    options,
    json,
    line,
    failure,
    withNodes,
    authenticate,
    /** For mistakes that only show when the command runs. */
    usage: (text: string): ExitCode => {
      io.complain(`error: ${text}`);
      return EXIT.usage;
    },
    /** Asks nodes, and reports the answer. */
    askNodes: async <Value>(
      ask: (client: RaftClient) => Promise<Outcome<Value>>,
      toText: (value: Value) => string | null,
      toJson: (value: Value) => object,
    ): Promise<ExitCode> => report(await withNodes(ask), toText, toJson),
    /** The same with one call of the playground. */
    askPlayground: async <I extends DescMessage, O extends DescMessage>(
      method: DescMethodUnary<I, O>,
      request: MessageInitShape<I>,
      toText: (value: MessageShape<O>) => string,
      toJson: (value: MessageShape<O>) => object = () => ({}),
      kind: CallKind = "write",
    ): Promise<ExitCode> => {
      const { client } = connectPlayground(options.playground, await limits());
      const outcome = await client.call(method, request, kind, { attemptsMax: 1 });
      return report(outcome, toText, toJson);
    },
  };
}

/** undefined: nothing was said of certificates. */
function tlsOf({ cacert, cert, key }: Pick<NodeAccess, "cacert" | "cert" | "key">) {
  const isSecure = [cacert, cert, key].some((file) => file !== undefined);
  return isSecure ? { trustedCaFile: cacert, certFile: cert, keyFile: key } : undefined;
}

async function connected<Result>(
  timeoutMs: number,
  place: NodeAccess,
  act: (client: RaftClient) => Promise<Result>,
): Promise<Result> {
  const { endpoints, authenticate, signal } = place;
  const connection = connectNodes(endpoints, {
    timeoutMs,
    ...(signal !== null && { signal }),
    ...(await authenticate()),
    tls: tlsOf(place),
    program: "raft-client",
    connectMs: CONNECT_MS,
  });
  try {
    return await act(connection.client);
  } finally {
    connection.close();
  }
}
