/** Shared entry point of the test commands, which handles help, invalid options and exit codes. */

/** The exit code for an invalid command line: EX_USAGE of sysexits.h. */
const EXIT_USAGE = 64;

export const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Formats a row of a Markdown table. */
export const markdownRow = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;

/**
 * Parses an option's value as an integer from `min` to `max`.
 * @throws Error with a message for the user if the value is invalid
 */
export function parseIntegerOption(
  name: string,
  text: string,
  min: number,
  max = Infinity,
): number {
  const value = Number(text);
  if (text.trim() !== "" && Number.isSafeInteger(value) && value >= min && value <= max) {
    return value;
  }
  const range = max === Infinity ? "" : ` to ${max}`;
  throw new Error(
    `cannot read ${name}: expected a whole number from ${min}${range}, got "${text}"`,
  );
}

export interface Command<Options> {
  readonly usage: string;
  /** @throws Error that describes an invalid option */
  readonly readOptions: (args: readonly string[]) => Options;
  /** Runs the command and returns its exit code. */
  readonly run: (options: Options) => Promise<number>;
}

/**
 * Runs a command and sets the process's exit code. An invalid option prints the error and the
 * usage.
 */
export async function runCommand<Options extends { readonly help: boolean }>({
  usage,
  readOptions,
  run,
}: Command<Options>): Promise<void> {
  let options: Options;
  try {
    options = readOptions(process.argv.slice(2));
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n\n${usage}`);
    process.exitCode = EXIT_USAGE;
    return;
  }
  if (options.help) print(usage);
  else process.exitCode = await run(options);
}
