/** From the command line to a running playground, and to its end. */
import { ConnectError } from "@connectrpc/connect";
import { CommanderError } from "commander";
import { onLaunchersEnd, outliveOutput, say } from "@raftarium/system";
import { parseAttachOptions } from "./attached/options.ts";
import { parseOptions, type PlaygroundOptions } from "./base/options.ts";
import { isEverywhere } from "./http/page-address.ts";
import type { PartsOf } from "./parts.ts";
import { startPlayground } from "./playground.ts";

/** Any end takes at most 3 s. */
const END_MS_MAX = 2_900;

/**
 * Runs a playground until a signal ends this process. Says on standard output when it is ready,
 * and on standard error what keeps it from that; then the exit code is 1.
 *
 * @param extend adds options that there are only here.
 * @returns once it is ready: where its nodes keep what they write.
 */
export function run(
  args: readonly string[],
  partsOf: PartsOf,
  extend?: Parameters<typeof parseOptions>[1],
): Promise<string> {
  return runWith(() => parseOptions(args, extend), partsOf);
}

/** The same on nodes that run already: `raftarium attach`. */
export function runAttached(args: readonly string[], partsOf: PartsOf): Promise<string> {
  return runWith(() => parseAttachOptions(args), partsOf);
}

async function runWith(
  parse: () => PlaygroundOptions | Promise<PlaygroundOptions>,
  partsOf: PartsOf,
): Promise<string> {
  outliveOutput();
  try {
    return await start(await parse(), partsOf);
  } catch (error) {
    if (error instanceof CommanderError) process.exit(error.exitCode);
    say(process.stderr, ConnectError.from(error).rawMessage);
    process.exit(1);
  }
}

const report = (text: string): void => say(process.stderr, text);

async function start(options: PlaygroundOptions, partsOf: PartsOf): Promise<string> {
  const started = startPlayground({ ...options, report }, partsOf);
  let ending = false;

  const end = async () => {
    if (ending) return;
    ending = true;
    setTimeout(() => process.exit(0), END_MS_MAX).unref();
    await started.then(
      (playground) => playground.close(),
      () => {},
    );
    process.exit(0);
  };
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => void end());
  // SIGHUP: the terminal was closed.
  process.on("SIGHUP", () => {
    if (!options.keepRunning) void end();
  });
  if (!options.keepRunning) onLaunchersEnd(() => void end());

  const playground = await started;
  await playground.ready;
  if (!ending) say(process.stdout, `Raftarium is ready at ${playground.address}`);
  if (!ending && isEverywhere(options.listen)) {
    say(process.stdout, "From other machines: the same, with this one's IP address for localhost");
  }
  return playground.directory;
}
