/** Structured logs: one JSON object a line, on standard error. */
import { destination, pino, type Logger } from "pino";

export type Log = Logger;

/** What can't be written, as on a full disk, is kept for later up to this size, and then lost. */
const UNWRITTEN_BYTES_MAX = 1024 * 1024;

/** @param nodeId undefined: not known yet. */
export function createLog(level: string, nodeId?: number): Log {
  // Synchronous: the last words of a process that ends must not be lost.
  const output = destination({ dest: 2, sync: true, maxLength: UNWRITTEN_BYTES_MAX });
  // No log is no reason to end.
  output.on("error", () => {});
  return pino({ level, base: { nodeId } }, output);
}
