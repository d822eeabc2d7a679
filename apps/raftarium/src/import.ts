/** Defines `raftarium import FILE --from ENDPOINTS`, and prints its progress and the next steps. */
import { lstatSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { parseEndpoints } from "@raftarium/app-cli/endpoints";
import { processIo, type CliIo } from "@raftarium/app-cli/io";
import { parseDuration } from "@raftarium/app-cli/text";
import { pluralize } from "@raftarium/bytes";
import { TlsFileError, connectNodes, type Connection } from "@raftarium/client/connect";
import {
  CredentialsError,
  credentialsOf,
  refusePlainText,
  withPassword,
} from "@raftarium/client/credentials";
import {
  RESPONSE_BYTES_MAX,
  SourceError,
  hasAuthentication,
  importBackup,
  type ImportOptions,
  type ImportSummary,
} from "@raftarium/server/commands/import";
import {
  EXIT_USAGE,
  UsageError,
  defineCommand,
  parseArguments,
  refuseDash,
  runCommand,
  shellQuote,
} from "@raftarium/system/command-line";
import { Option, type Command } from "commander";

const PROGRESS_INTERVAL_MS = 2000;
const CONNECT_TIMEOUT_MS = 2000;

type ImportIo = Pick<
  CliIo,
  "env" | "write" | "printError" | "readSecret" | "signal" | "catchSignals"
>;

interface ImportFlags {
  readonly from: readonly string[];
  readonly fromUser?: string;
  readonly fromPassword?: string;
  readonly fromCacert?: string;
  readonly fromCert?: string;
  readonly fromKey?: string;
  readonly allowWrites?: true;
  readonly unsafeDropAuth?: true;
  readonly timeout: number;
}

export function createImportCommand(): Command {
  return defineCommand("raftarium import")
    .description(
      "Save the keys and leases of an etcd cluster as a backup, for 'raftarium restore'. Stop its writers first.",
    )
    .argument("<file>", "the backup to write, which must not exist")
    .requiredOption(
      "--from <list>",
      "endpoints of the source: host:port,host:port…",
      parseEndpoints,
    )
    .option("--from-user <name[:password]>", "user name for authentication at the source")
    .option(
      "--from-password <password>",
      "password of --from-user; also read from RAFTARIUM_FROM_PASSWORD",
    )
    .option("--from-cacert <file>", "verify the source's TLS certificates using this CA bundle")
    .option("--from-cert <file>", "identify the client using this TLS certificate file")
    .option("--from-key <file>", "identify the client using this TLS key file")
    .option("--allow-writes", "accept a source that changes meanwhile, and lose those changes")
    .option(
      "--unsafe-drop-auth",
      "accept a source with authentication, although the restored cluster has none",
    )
    .addOption(
      new Option("--timeout <duration>", "timeout for each request, including its retries")
        .argParser(parseDuration)
        .default(30_000, "30s"),
    )
    .showHelpAfterError("(import writes a backup file for restore; see docs/guides/import.md)");
}

export function runImport(
  args: readonly string[],
  commandName: string,
  io: ImportIo = processIo(),
): Promise<number> {
  return runCommand(async () => {
    const command = createImportCommand();
    const flags = parseArguments<ImportFlags>(command, args);
    const file = command.args[0]!;
    refuseDash(command, file);
    let source: Connection | undefined;
    try {
      checkFile(file);
      source = await connect(flags, io);
      const dropsAuth = await hasAuthentication(source.client);
      if (dropsAuth && flags.unsafeDropAuth !== true) {
        throw new UsageError(
          "expected a source without authentication, found it enabled. Users and roles are not copied, so " +
            "any client could read and change the restored keys until you create them again and enable " +
            "authentication. To accept that, pass --unsafe-drop-auth.",
        );
      }
      const options = { allowsWrites: flags.allowWrites === true, onProgress: reportProgress(io) };
      const summary = await importBackup(source.client, file, options);
      io.write(formatSteps(summary, file, commandName, options.allowsWrites, dropsAuth));
      return 0;
    } catch (error) {
      const advice = error instanceof SourceError ? adviceFor(error, flags) : "";
      io.printError(`error: cannot import into ${file}: ${(error as Error).message}${advice}`);
      const isUsage = [UsageError, CredentialsError, TlsFileError].some((t) => error instanceof t);
      return isUsage ? EXIT_USAGE : 1;
    } finally {
      source?.close();
    }
  });
}

/** An existing file is refused, because after a failed import it would be mistaken for the result. */
function checkFile(file: string): void {
  if (lstatSync(file, { throwIfNoEntry: false }) !== undefined)
    throw new UsageError(
      "expected a new file, found that it exists; delete it, or choose another name",
    );
  if (statSync(dirname(file), { throwIfNoEntry: false }) === undefined)
    throw new UsageError(`expected the directory ${dirname(file)}, found none; create it first`);
}

async function connect(flags: ImportFlags, io: ImportIo): Promise<Connection> {
  const { fromCacert: trustedCaFile, fromCert: certFile, fromKey: keyFile } = flags;
  // The usual variables may hold the new cluster's credentials, which the source must not receive.
  const env = { RAFTARIUM_PASSWORD: io.env["RAFTARIUM_FROM_PASSWORD"] };
  const credentials = credentialsOf({ user: flags.fromUser, password: flags.fromPassword }, env);
  const isSecure = (trustedCaFile ?? certFile ?? keyFile) !== undefined;
  if (credentials !== undefined && !isSecure) refusePlainText(flags.from, "--from-cacert");
  const prompt = (text: string): Promise<string | null> => io.readSecret(text);
  const user =
    credentials && (await withPassword(credentials, prompt, "set RAFTARIUM_FROM_PASSWORD"));
  // A terminated import must remove its temporary file, which no later import reuses.
  io.catchSignals();
  return connectNodes(flags.from, {
    user,
    tls: isSecure ? { trustedCaFile, certFile, keyFile } : undefined,
    signal: io.signal,
    timeoutMs: flags.timeout,
    connectMs: CONNECT_TIMEOUT_MS,
    responseBytesMax: RESPONSE_BYTES_MAX,
    program: "import",
  });
}

function reportProgress(io: ImportIo): ImportOptions["onProgress"] {
  let dueMs = 0;
  return (savedCount, keyCount) => {
    if (performance.now() < dueMs) return;
    dueMs = performance.now() + PROGRESS_INTERVAL_MS;
    io.printError(`Read ${savedCount} of ${pluralize(keyCount, "key")}`);
  };
}

/** Names the option that a failed request probably lacks. */
function adviceFor({ failure }: SourceError, { fromCacert, fromCert }: ImportFlags): string {
  const { code, message } = failure;
  if (code === "permission denied" || message.includes("user name is empty"))
    return "\nPass --from-user with a user who may read all keys and list the leases, such as root.";
  // Without TLS, etcd closes the connection and sends nothing that would identify its protocol.
  if (message.includes("before secure TLS connection was established"))
    return "\nIf the source does not use TLS, name it with http:// in --from.";
  // TLS 1.2 has no alert of its own for a missing certificate.
  if (
    fromCert === undefined &&
    /client certificate|bad certificate|handshake failure/.test(message)
  )
    return "\nPass --from-cert and --from-key.";
  if (fromCacert === undefined && /closed the connection|ECONNRESET|EPIPE|another CA/.test(message))
    return "\nIf the source uses TLS, pass its CA in --from-cacert.";
  return "";
}

function formatSteps(
  { revision, keyCount, leaseCount }: ImportSummary,
  file: string,
  commandName: string,
  allowsWrites: boolean,
  dropsAuth: boolean,
): string {
  const steps = [
    allowsWrites
      ? `The file lacks all writes after revision ${revision}. To keep them, stop the writers and import again.`
      : "Keep the source's writers stopped, because the file lacks any later write.",
    `Restore the file on each host, naming the configuration file of each of its nodes:
     ${commandName} restore ${shellQuote(file)} --config FILE...`,
    "Start the nodes.",
    ...(dropsAuth
      ? [
          "Create the users and roles, and enable authentication. Until then, every client has full access.",
        ]
      : []),
    "Stop the source, so that no program can use it, and start the programs with the new endpoints.",
  ];
  return `Saved ${pluralize(keyCount, "key")} and ${pluralize(leaseCount, "lease")} at revision ${revision} in ${file}. To switch over:

${steps.map((step, at) => `${at + 1}. ${step}`).join("\n")}

Each lease restarts with its full TTL when the new cluster starts. Unless a program renews it there,
it then expires, which deletes its keys and releases its locks.
`;
}
