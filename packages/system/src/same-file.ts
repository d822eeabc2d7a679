/** Recognizes an output path that would overwrite an input. */
import { statSync } from "node:fs";

/** Returns true if both paths lead to one existing regular file, even through links. */
export function isSameFile(first: string, second: string): boolean {
  try {
    const [left, right] = [statSync(first, { bigint: true }), statSync(second, { bigint: true })];
    return left.isFile() && left.dev === right.dev && left.ino === right.ino;
  } catch {
    return false;
  }
}
