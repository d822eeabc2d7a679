/** Removes events from a program's output, leaving the text that is meant for people. */
import { partsOf } from "./events.ts";
import { outputOf } from "./wrapped.ts";

/** Returns a line without its events, or null if nothing else remains. */
export function withoutEvents(line: string): string | null {
  const { events, rest } = partsOf(line);
  if (events.length > 0) return rest.trim() === "" ? null : rest;
  // `go test -json` nests the events inside JSON strings.
  const isWrapped = line.startsWith("{") && line.includes('{\\"') && line.includes('raft\\"');
  const output = isWrapped ? outputOf(line)?.output : undefined;
  return output !== undefined && partsOf(output).events.length > 0 ? null : line;
}
