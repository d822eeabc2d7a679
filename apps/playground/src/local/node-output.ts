/** Prints a node's stack traces and failing timers in the terminal, and its console output under `pnpm dev`. */
import { sanitizeForDisplay } from "@raftarium/bytes";
import { UNCAUGHT_ERROR_CAUSE, dropOldest } from "@raftarium/observer";
import type { NodeSpec } from "@raftarium/supervisor";
import type { ObservationStream } from "../observations/observation-stream.ts";
import type { NodeBuilds } from "./node-builds.ts";

/** Output is dropped while this much is waiting for a slow terminal. */
const UNWRITTEN_BYTES_MAX = 1024 * 1024;
const FAILING_TIMERS_MAX = 1000;

export function withOutput(
  spec: NodeSpec,
  builds: NodeBuilds | undefined,
  report: (text: string) => void,
): NodeSpec {
  const print = (text: string): void => {
    if (process.stderr.writableLength < UNWRITTEN_BYTES_MAX)
      report(text.replaceAll(/^/gmu, `[node ${spec.nodeId}] `));
  };
  // Without an edit, a failed start has a cause such as a busy port, which needs no stack.
  const onStack = (stack: string, cause: string): void => {
    if (cause === UNCAUGHT_ERROR_CAUSE || builds?.hasEdit(spec.nodeId) === true) print(stack);
  };
  if (builds === undefined) return { ...spec, onStack };
  const preload = new URL("node-console.js", import.meta.url).href;
  return { ...spec, args: ["--import", preload, ...spec.args], onOutput: print, onStack };
}

/** Prints the error of a failing timer, but not that of each retry. */
export function reportFailingTimers(
  stream: Pick<ObservationStream, "onChange">,
  report: (text: string) => void,
): void {
  const errors = new Map<string, string>();
  stream.onChange((_view, observations) => {
    for (const { nodeId, body } of observations) {
      if (body.kind !== "timer-fired" || (errors.get(body.key) ?? "") === body.error) continue;
      dropOldest(errors.set(body.key, body.error), FAILING_TIMERS_MAX);
      const text = `[node ${nodeId}] The command of the timer ${body.key} threw ${body.error}. The tab Timers shows its retries.`;
      if (body.error !== "") report(sanitizeForDisplay(text));
    }
  });
}
