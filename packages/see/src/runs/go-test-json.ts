/**
 * Extracts the original output from `go test -json`, which wraps each line, or each chunk of a long
 * line, in a JSON object.
 */
import { isJsonObject } from "../events.ts";
import { LineSplitter } from "../line-splitter.ts";

/** Receives an unwrapped line and the name of the test that printed it, or null. */
export type LineListener = (line: string, test: string | null) => void;

const TESTS_MAX = 1000;

export class GoTestJsonDecoder {
  readonly #onLine: LineListener;
  readonly #byTest = new Map<string, LineSplitter>();

  constructor(onLine: LineListener) {
    this.#onLine = onLine;
  }

  /** Consumes a line if it is a `go test -json` object, and returns whether it was one. */
  consume(line: string): boolean {
    if (!line.startsWith("{") || !line.includes('"Action":')) return false;
    const wrapped = parseGoTestEvent(line);
    if (wrapped === null) return false;
    const { output, test } = wrapped;
    const key = test ?? "";
    let lines = this.#byTest.get(key);
    if (lines === undefined) {
      if (this.#byTest.size >= TESTS_MAX) this.#byTest.clear();
      lines = new LineSplitter((whole) => this.#onLine(whole, test));
      this.#byTest.set(key, lines);
    }
    lines.read(output);
    return true;
  }
}

/**
 * Parses a `go test -json` object, or returns null for any other line. Actions other than `output`
 * yield empty text, because they only repeat what the output says.
 */
export function parseGoTestEvent(
  line: string,
): { readonly output: string; readonly test: string | null } | null {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch {
    return null;
  }
  if (!isJsonObject(value) || typeof value["Action"] !== "string") return null;
  const { Output: output, Test: test } = value;
  return {
    output: typeof output === "string" ? output : "",
    test: typeof test === "string" ? test : null,
  };
}
