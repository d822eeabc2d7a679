/**
 * Parses and renders scenario files, which consist of comments, commands and expected output.
 *
 *     # An explanation for the reader.
 *
 *     campaign 1
 *     ----
 *     1 leader of term 1, with the votes of 1, 2
 *
 * `run.ts` defines the commands. The runner generates the output below each `----` line.
 */

export interface ScenarioBlock {
  /** The lines of the comment above the command, verbatim. */
  readonly comment: readonly string[];
  /** The command and its arguments. Empty for a comment at the end of the file. */
  readonly command: readonly string[];
}

const SEPARATOR = "----";

/**
 * Parses a scenario file into blocks.
 *
 * @throws Error that names the first invalid line.
 */
export function parseScenario(text: string): readonly ScenarioBlock[] {
  const blocks: ScenarioBlock[] = [];
  let comment: string[] = [];
  let inOutput = false;
  let hasCommand = false;
  for (const [at, line] of text.split("\n").entries()) {
    if (inOutput) {
      if (line === "") {
        inOutput = false;
        hasCommand = false;
      }
    } else if (line === SEPARATOR && hasCommand) {
      inOutput = true;
    } else if (line.startsWith("#") || line === "") {
      comment.push(line);
    } else if (hasCommand) {
      throw new Error(
        `cannot read line ${at + 1}: expected ${SEPARATOR} after a command, got ${line}`,
      );
    } else {
      blocks.push({ comment: trimmed(comment), command: line.trim().split(/\s+/) });
      comment = [];
      hasCommand = true;
    }
  }
  if (trimmed(comment).length > 0) blocks.push({ comment: trimmed(comment), command: [] });
  return blocks;
}

export function renderBlock(
  { comment, command }: ScenarioBlock,
  output: readonly string[],
): string {
  const lines = comment.length === 0 ? [] : [...comment, ...(command.length === 0 ? [] : [""])];
  if (command.length > 0) lines.push(command.join(" "), SEPARATOR, ...output);
  return `${lines.join("\n")}\n`;
}

/** Returns `lines` without leading and trailing empty lines. */
function trimmed(lines: readonly string[]): readonly string[] {
  const first = lines.findIndex((line) => line !== "");
  const last = lines.findLastIndex((line) => line !== "");
  return first === -1 ? [] : lines.slice(first, last + 1);
}
