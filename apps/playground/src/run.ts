/** Runs a playground from command-line arguments, and shuts it down on a signal. */
import { ConnectError } from "@connectrpc/connect";
import { CommanderError } from "commander";
import { onLauncherExit, ignoreOutputErrors, printLine } from "@raftarium/system";
import { EXIT_USAGE, UsageError } from "@raftarium/system/command-line";
import { parseAttachOptions } from "./attached/options.ts";
import { parsePlaygroundOptions, type PlaygroundOptions } from "./base/options.ts";
import { isWildcard } from "./http/url.ts";
import type { AssetsFactory } from "./assets.ts";
import { startPlayground } from "./playground.ts";

/** Forces an exit, so that shutdown never takes more than 3 s. */
const SHUTDOWN_MS_MAX = 2_900;

const LAUNCHER_EXITED =
  "Raftarium is shutting down, because the npx, npm or pnpm that started it seems to have exited. " +
  "To prevent this, start it with --keep-running.";

/**
 * Runs a playground until the process receives a signal. Prints the URL on stdout when ready. If
 * startup fails, prints the error on stderr and exits with code 1, or 64 for a usage error.
 *
 * @param extend adds command-line options that are specific to the caller.
 * @returns the directory with the nodes' data, once the playground is ready.
 */
export function run(
  args: readonly string[],
  createAssets: AssetsFactory,
  extend?: Parameters<typeof parsePlaygroundOptions>[1],
): Promise<string> {
  return runWith(() => parsePlaygroundOptions(args, extend), createAssets);
}

/** Like `run`, but attaches to nodes that are already running (`raftarium attach`). */
export function runAttached(args: readonly string[], createAssets: AssetsFactory): Promise<string> {
  return runWith(() => parseAttachOptions(args), createAssets);
}

async function runWith(
  parse: () => PlaygroundOptions | Promise<PlaygroundOptions>,
  createAssets: AssetsFactory,
): Promise<string> {
  ignoreOutputErrors();
  let options: PlaygroundOptions | undefined;
  try {
    options = await parse();
    return await start(options, createAssets);
  } catch (error) {
    if (error instanceof CommanderError) process.exit(error.exitCode);
    printLine(process.stderr, ConnectError.from(error).rawMessage);
    process.exit(options === undefined || error instanceof UsageError ? EXIT_USAGE : 1);
  }
}

const report = (text: string): void => printLine(process.stderr, text);

async function start(options: PlaygroundOptions, createAssets: AssetsFactory): Promise<string> {
  const started = startPlayground({ ...options, report }, createAssets);
  let shuttingDown = false;

  const shutDown = async (exitCode = 0) => {
    if (shuttingDown) return;
    shuttingDown = true;
    setTimeout(() => process.exit(exitCode), SHUTDOWN_MS_MAX).unref();
    await started.then(
      (playground) => playground.close(),
      () => {},
    );
    process.exit(exitCode);
  };
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => void shutDown());
  // Also handle SIGHUP, which is sent when the terminal is closed.
  process.on("SIGHUP", () => {
    if (!options.keepRunning) void shutDown();
  });
  if (!options.keepRunning) {
    onLauncherExit(() => {
      if (!shuttingDown) report(LAUNCHER_EXITED);
      void shutDown();
    });
  }

  const playground = await started;
  await playground.ready.catch((error: unknown) => {
    if (!shuttingDown) report(ConnectError.from(error).rawMessage);
    return shutDown(1);
  });
  if (shuttingDown) return playground.directory;
  printLine(process.stdout, `Raftarium is ready at ${playground.address}`);
  for (const address of playground.proxiedAddresses)
    printLine(process.stdout, `Through the proxy, open ${address}`);
  if (isWildcard(options.listen)) {
    printLine(
      process.stdout,
      "From other hosts, use the same URL with this host's IP address in place of localhost",
    );
  }
  return playground.directory;
}
