/** Removes events from a program's output, leaving the text that is meant for people. */
import { splitLine } from "./events.ts";
import { parseGoTestEvent } from "./runs/go-test-json.ts";

/** Returns a line without its events, or null if nothing else remains. */
export function withoutEvents(line: string): string | null {
  const { events, rest } = splitLine(line);
  if (events.length > 0) return rest.trim() === "" ? null : rest;
  // `go test -json` nests the events inside JSON strings.
  const isWrapped = line.startsWith("{") && line.includes('{\\"') && line.includes('raft\\"');
  const output = isWrapped ? parseGoTestEvent(line)?.output : undefined;
  return output !== undefined && splitLine(output).events.length > 0 ? null : line;
}
