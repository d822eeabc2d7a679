/** User names and passwords as command-line tools take them: from flags, the environment or a prompt. */
import { read } from "node:fs";
import { createInterface } from "node:readline";
import { Writable } from "node:stream";
import { setTimeout } from "node:timers/promises";
import { isatty } from "node:tty";
import { promisify } from "node:util";
import { Code, ConnectError, type Interceptor } from "@connectrpc/connect";
import { createTextDecoder } from "@raftarium/bytes/file-text";
import { isLoopback, parseHost } from "@raftarium/grpc/tls";
import type { AuthUserAddRequest } from "@raftarium/protocol/etcd";
import { TOKEN_HEADER } from "@raftarium/protocol/headers";
import type { ClientUser, LoginCredentials } from "./login.ts";
import { copyAsFailed } from "./outcome.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** An error in the supplied credentials. The message never contains a secret. */
export class CredentialsError extends Error {
  override readonly name = "CredentialsError";
}

export interface Credentials extends Omit<ClientUser, "password"> {
  /** The password, or undefined if the tool has to prompt for it. */
  readonly password: string | undefined;
}

/**
 * Returns true if the endpoint has no scheme and is not on loopback. Without TLS options, it gets
 * no credentials, because those options may have been forgotten.
 */
export function isImplicitRemote(endpoint: string): boolean {
  return !/^https?:\/\//.test(endpoint) && !isLoopback(parseHost(endpoint));
}

/** @param tlsOption the option that names the CA's file */
export function explainPlainText(endpoint: string, tlsOption: string): string {
  return (
    `expected TLS for sending a password or a token to ${endpoint}, found no ${tlsOption}; ` +
    `pass it, or write http://${endpoint} to send them in plain text`
  );
}

/**
 * Checks the endpoints of a client that has credentials and no TLS options.
 *
 * @throws CredentialsError if an endpoint must not receive them in plain text.
 */
export function refusePlainText(endpoints: readonly string[], tlsOption: string): void {
  const endpoint = endpoints.find(isImplicitRemote);
  if (endpoint !== undefined) throw new CredentialsError(explainPlainText(endpoint, tlsOption));
}

/** Fails each call that has a password, its hash or a token of its own, such as `Auth.userAdd`. */
export function refuseCredentials(endpoint: string, tlsOption: string): Interceptor {
  return (next) => async (request) => {
    const { password, hashedPassword } = request.message as Partial<AuthUserAddRequest>;
    const hasToken = request.header.has(TOKEN_HEADER) || request.header.has("authorization");
    if (!password && !hashedPassword && !hasToken) return next(request);
    const reason = explainPlainText(endpoint, tlsOption);
    throw copyAsFailed(new ConnectError(reason, Code.InvalidArgument));
  };
}

/** Returns the value of `RAFTARIUM_<suffix>`, or else of `ETCDCTL_<suffix>`. Empty values are ignored. */
export function readEnvironmentVariable(env: Environment, suffix: string): string | undefined {
  return env[`RAFTARIUM_${suffix}`] || env[`ETCDCTL_${suffix}`] || undefined;
}

/**
 * Combines `--user`, `--password` and their environment variables. Returns undefined if no user is named.
 *
 * @throws CredentialsError if `--password` is given without a user.
 */
export function credentialsOf(
  flags: { readonly user?: string | undefined; readonly password?: string | undefined },
  env: Environment,
): Credentials | undefined {
  const user = flags.user ?? readEnvironmentVariable(env, "USER");
  if (user === undefined) {
    if (flags.password === undefined) return undefined;
    throw new CredentialsError("expected a user together with the password, got none");
  }
  // As in etcdctl, the user name may contain a colon if the password is given with `--password`.
  if (flags.password !== undefined) return { name: user, password: flags.password };
  const colon = user.indexOf(":");
  const password = readEnvironmentVariable(env, "PASSWORD");
  if (colon < 0) return { name: user, password };
  // etcdctl would take the colon as part of the name. That reading comes second, because an inline
  // password overrides the variable.
  const fallback = password !== undefined && { fallback: { name: user, password } };
  return { name: user.slice(0, colon), password: user.slice(colon + 1), ...fallback };
}

/**
 * Prompts for the password if there is none yet.
 *
 * @param alternative names another way to give the password, for the error message.
 * @throws CredentialsError if the input ends without a password.
 */
export async function withPassword(
  credentials: Credentials,
  prompt: (promptText: string) => Promise<string | null>,
  alternative = "set RAFTARIUM_PASSWORD",
): Promise<ClientUser & LoginCredentials> {
  const { name, password } = credentials;
  const given = password ?? (await prompt(`Password of ${name}: `));
  if (given !== null) return { ...credentials, password: given };
  throw new CredentialsError(
    `expected the password of ${name} on standard input, got none; type it, pipe it in, or ${alternative}`,
  );
}

/** Reads one line from standard input without echoing it. Returns null if the input ends first. */
export async function readSecret(promptText: string): Promise<string | null> {
  if (!isatty(0)) return readFirstLine(readInputBytes());
  const { stdin, stderr } = process;
  if (stdin.readableEnded || stdin.destroyed) return null;
  const discard = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lines = createInterface({ input: stdin, output: discard, terminal: true });
  stderr.write(promptText);
  const line = await new Promise<string | null>((resolve) => {
    // Ctrl-C and Ctrl-D close the readline interface, which yields null.
    lines.once("line", resolve).once("close", () => resolve(null));
  });
  lines.close();
  stderr.write("\n");
  return line;
}

const INPUT_POLL_MS = 10;

/** Yields the bytes of standard input. A stream would read ahead, and take input from later readers. */
async function* readInputBytes(): AsyncGenerator<number> {
  const byte = Buffer.alloc(1);
  for (;;) {
    try {
      if ((await promisify(read)(0, byte, 0, 1, null)).bytesRead === 0) return;
      yield byte[0]!;
    } catch (error) {
      // An empty pipe may be non-blocking, and Windows reports the end of a pipe as an error.
      const { code } = error as NodeJS.ErrnoException;
      if (code === "EOF") return;
      if (code !== "EAGAIN") throw error;
      await setTimeout(INPUT_POLL_MS);
    }
  }
}

const LINE_BYTES_MAX = 64 * 1024;
const LINE_FEED = 0x0a;

/** Reads a password, and no byte after its line. Returns null for an empty input. */
export async function readFirstLine(input: AsyncIterable<number>): Promise<string | null> {
  const bytes: number[] = [];
  const decode = (all = Uint8Array.from(bytes)): string => createTextDecoder(all).decode(all);
  for await (const byte of input) {
    if (bytes.push(byte) > LINE_BYTES_MAX) {
      throw new CredentialsError(
        "expected a password on standard input, got a line of over 64 KiB",
      );
    }
    // In UTF-16, a line feed has two bytes.
    if (bytes.includes(LINE_FEED, -2) && decode().endsWith("\n")) break;
  }
  if (decode() === "") return null;
  const line = decode().replace(/\r?\n?$/, "");
  // The decoder cannot be fatal, because it also sees incomplete characters.
  if (line.includes("\ufffd") || line.includes("\0")) {
    throw new CredentialsError(
      "expected a password in UTF-8 on standard input, got other bytes; save it as UTF-8",
    );
  }
  return line;
}
