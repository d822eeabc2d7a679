/** Loads the playground's protocol on demand, because building its descriptors slows every start. */
import type { CommandContext, RunCommand } from "../context.ts";
import type { ExitCode } from "../exit-code.ts";
import type * as Requests from "../playground-requests.ts";

export type PlaygroundRequests = typeof Requests;

export interface PlaygroundRunner {
  readonly run: (
    act: (requests: PlaygroundRequests, context: CommandContext) => Promise<ExitCode>,
  ) => Promise<void>;
  /** Sends an action that has an empty response, and prints `done` on success. */
  readonly send: (action: Requests.PlaygroundAction, done: string) => Promise<void>;
}

export function createPlaygroundRunner(runCommand: RunCommand): PlaygroundRunner {
  const run: PlaygroundRunner["run"] = (act) =>
    runCommand(async (context) => act(await import("../playground-requests.ts"), context));
  return {
    run,
    send: (action, done) => run(({ sendAction }, context) => sendAction(context, action, done)),
  };
}
