/** Reads and writes action files: versioned JSON lists of timed actions, validated on read. */
import { parseJson } from "@raftarium/bytes";
import type { TimedAction } from "./action.ts";
import { withDefaults } from "./action-defaults.ts";
import { FaultError, throwFaultError } from "./fault-error.ts";
import { readActions } from "./read-actions.ts";

const VERSION = 1;

export interface ActionFile {
  readonly actions: readonly TimedAction[];
  /** The number of nodes before the first action, if the file has it. */
  readonly nodeCount?: number | undefined;
}

/** Serializes a list with one action per line, so that the file is easy to read and to diff. */
export function actionFileText(actions: readonly TimedAction[], nodeCount?: number): string {
  const lines = actions.map((timed) => `    ${JSON.stringify(timed)}`).join(",\n");
  const nodes = nodeCount === undefined ? "" : `  "nodeCount": ${nodeCount},\n`;
  return `{\n  "raftariumActions": ${VERSION},\n${nodes}  "actions": [\n${lines}\n  ]\n}\n`;
}

/** Parses an action file. Throws FaultError if the text is not a valid list of actions. */
export function readActionFile(text: string): ActionFile {
  const operation = "read this list of actions";
  let parsed: Partial<Record<"raftariumActions" | keyof ActionFile, unknown>> | null;
  try {
    parsed = parseJson(text) as typeof parsed;
  } catch (error) {
    throw new FaultError(`cannot ${operation}: ${(error as Error).message}`);
  }
  const version = parsed?.raftariumActions;
  if (typeof version !== "number") {
    return throwFaultError(
      operation,
      "a file that the page saved, with raftariumActions",
      typeof version,
    );
  }
  if (version > VERSION)
    throwFaultError(operation, `version ${VERSION}, or a newer Raftarium`, version);
  const { actions, nodeCount } = parsed!;
  return {
    actions: readActions(Array.isArray(actions) ? actions.map(withDefaults) : actions),
    nodeCount: typeof nodeCount === "number" ? nodeCount : undefined,
  };
}
