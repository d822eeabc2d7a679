/** Prints a node's stack traces in the terminal, and its console output under `pnpm dev`. */
import { UNCAUGHT_ERROR_CAUSE } from "@raftarium/observer";
import type { NodeSpec } from "@raftarium/supervisor";
import type { NodeBuilds } from "./node-builds.ts";

/** Output is dropped while this much is waiting for a slow terminal. */
const UNWRITTEN_BYTES_MAX = 1024 * 1024;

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
