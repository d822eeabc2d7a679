/** Checks the path of an output file before a long run, so that a bad path loses no result. */
import { accessSync, constants, existsSync, mkdirSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { UsageError } from "./command-line.ts";

/**
 * Creates the directory of `path`, which is the value of `--option`.
 *
 * @throws UsageError if the file cannot be written.
 */
export function requireWritable(option: string, path: string): void {
  let problem: string | undefined;
  try {
    mkdirSync(dirname(path), { recursive: true });
    accessSync(existsSync(path) ? path : dirname(path), constants.W_OK);
    if (path === "") problem = "an empty name";
    else if (statSync(path, { throwIfNoEntry: false })?.isDirectory()) problem = "a directory";
  } catch (error) {
    problem = (error as NodeJS.ErrnoException).code;
  }
  if (problem !== undefined) {
    throw new UsageError(
      `cannot write --${option} ${path}: expected a writable file, got ${problem}`,
    );
  }
}
