/** The Node.js flags of a node's process. "V8 flags" in docs/guides/tuning.md describes them. */
import { spawnSync } from "node:child_process";
import { memoryLimitBytes } from "./resource-limits.ts";

/** The flags of every node that has its own process, including the playground's. */
export const BASE_NODE_FLAGS: readonly string[] = [
  // A larger young generation saves little CPU time, and costs much memory.
  "--max-semi-space-size=16",
  // Stripping the types of a module in node_modules prints this warning.
  "--disable-warning=ExperimentalWarning",
];

/** The reducer's collections at idle discard optimized code, and make full collections frequent. */
const NO_REDUCER = "--no-memory-reducer";
/** With pretenuring, the HTTP/2 stream of every call reaches the old generation. */
const NO_PRETENURING = "--no-allocation-site-pretenuring";
/** Matches either setting of the two flags above, in every spelling that V8 accepts. */
const EITHER_SETTING = /^--?(no[-_]?)?(memory[-_]reducer|allocation[-_]site[-_]pretenuring)$/;
/** A node with no more memory than this keeps the reducer, which saves it 50 MiB or more at idle. */
const SMALL_MEMORY_BYTES = 2 * 1024 ** 3;

/** Returns the flags of a standalone node that may use `memoryBytes`. */
export function chooseNodeFlags(
  memoryBytes = memoryLimitBytes(),
  { execPath, execArgv }: Pick<NodeJS.Process, "execPath" | "execArgv"> = process,
): string[] {
  const wanted = [...(memoryBytes > SMALL_MEMORY_BYTES ? [NO_REDUCER] : []), NO_PRETENURING];
  // Node.js does not document these flags, and a version that lacks one would refuse to start.
  const accepted = wanted.filter(
    (flag) => spawnSync(execPath, [flag, "--version"], { stdio: "ignore" }).status === 0,
  );
  // V8 uses the last setting of a flag, so the user's own settings follow ours.
  return [...accepted, ...execArgv.filter((flag) => EITHER_SETTING.test(flag)), ...BASE_NODE_FLAGS];
}
