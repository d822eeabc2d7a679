/** Prepares the output files that a user names. */
import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  fchmodSync,
  fstatSync,
  mkdirSync,
  openSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname } from "node:path";
import { UsageError } from "./command-line.ts";

/**
 * Creates the directory of `path`, which is the value of `--option`. Call this before a long run, so
 * that a bad path loses no result.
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

/** Creates or truncates a file that only its owner can read, and returns its descriptor. */
export function openPrivateFile(path: string): number {
  const descriptor = openSync(path, "w", 0o600);
  // An existing file has kept its mode, which only its owner can change.
  const stats = fstatSync(descriptor);
  if (stats.isFile() && stats.uid === process.getuid?.() && (stats.mode & 0o077) !== 0)
    fchmodSync(descriptor, 0o600);
  return descriptor;
}

/** Writes a file that only its owner can read, such as a recording, which contains values. */
export function writePrivateFile(path: string, parts: readonly Uint8Array[]): void {
  const descriptor = openPrivateFile(path);
  try {
    for (const part of parts) writeFileSync(descriptor, part);
  } finally {
    closeSync(descriptor);
  }
}
