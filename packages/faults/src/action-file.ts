/** Reads and writes action files: versioned JSON lists of timed actions, validated on read. */
import { parseJson } from "@raftarium/bytes";
import type { TimedAction } from "./action.ts";
import { FaultError, throwFaultError } from "./fault-error.ts";
import { readActions } from "./read-actions.ts";

const VERSION = 1;

/** Serializes a list with one action per line, so that the file is easy to read and to diff. */
export function actionFileText(actions: readonly TimedAction[]): string {
  const lines = actions.map((timed) => `    ${JSON.stringify(timed)}`).join(",\n");
  return `{\n  "raftariumActions": ${VERSION},\n  "actions": [\n${lines}\n  ]\n}\n`;
}

/** Parses an action file. Throws FaultError if the text is not a valid list of actions. */
export function readActionFile(text: string): readonly TimedAction[] {
  const operation = "read this list of actions";
  let parsed: { readonly raftariumActions?: unknown; readonly actions?: unknown } | null;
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
  return readActions(parsed?.actions);
}
