/** The node's structured logger, which writes one JSON object per line to standard error. */
import { destination, pino, type Logger } from "pino";

export type Log = Pick<Logger, "debug" | "info" | "warn" | "error" | "fatal">;

/**
 * Output that cannot be written, for example to a full disk, is buffered up to this size and then
 * dropped.
 */
const UNWRITTEN_BYTES_MAX = 1024 * 1024;

/** @param nodeId omitted if the id is not known yet */
export function createLog(level: string, nodeId?: number): Log {
  // Write synchronously, so that the last lines before an exit are not lost.
  const output = destination({ dest: 2, sync: true, maxLength: UNWRITTEN_BYTES_MAX });
  // A failure to log must not crash the node.
  output.on("error", () => {});
  return pino({ level, base: { nodeId } }, output);
}
