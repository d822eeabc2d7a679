/** Splits text that arrives in arbitrary chunks into lines. */

/** Bounds the memory used by an unterminated line. Real events are far shorter. */
export const LINE_LENGTH_MAX = 4_000_000;
const DROPPED = '…"raft":…';

export class LineSplitter {
  #partial: string[] = [];
  #partialLength = 0;
  readonly #onLine: (line: string) => void;

  constructor(onLine: (line: string) => void) {
    this.#onLine = onLine;
  }

  read(text: string): void {
    let from = 0;
    for (let end = text.indexOf("\n"); end !== -1; end = text.indexOf("\n", from)) {
      this.#finish(text.slice(from, end));
      from = end + 1;
    }
    if (from === text.length) return;
    if (this.#partialLength < LINE_LENGTH_MAX) this.#partial.push(text.slice(from));
    // Keep a trace of dropped events, so that the reader reports them as truncated.
    else if (this.#partial.at(-1) !== DROPPED && text.includes('"raft"', from)) {
      this.#partial.push(DROPPED);
    }
    this.#partialLength += text.length - from;
  }

  /** Flushes the last line if it has no trailing newline. */
  end(): void {
    if (this.#partial.length > 0) this.#finish("");
  }

  #finish(rest: string): void {
    const line = this.#partial.length === 0 ? rest : `${this.#partial.join("")}${rest}`;
    this.#partial = [];
    this.#partialLength = 0;
    this.#onLine(line.endsWith("\r") ? line.slice(0, -1) : line);
  }
}
