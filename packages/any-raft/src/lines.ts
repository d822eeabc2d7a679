/** Splits text that arrives in arbitrary chunks into lines. */

/** Bounds the memory used by an unterminated line. Real events are far shorter. */
export const LINE_LENGTH_MAX = 4_000_000;

export class Lines {
  #begun: string[] = [];
  #begunLength = 0;
  readonly #take: (line: string) => void;

  constructor(take: (line: string) => void) {
    this.#take = take;
  }

  read(text: string): void {
    let from = 0;
    for (let end = text.indexOf("\n"); end !== -1; end = text.indexOf("\n", from)) {
      this.#finish(text.slice(from, end));
      from = end + 1;
    }
    if (from === text.length) return;
    if (this.#begunLength < LINE_LENGTH_MAX) this.#begun.push(text.slice(from));
    this.#begunLength += text.length - from;
  }

  /** Flushes the last line if it has no trailing newline. */
  end(): void {
    if (this.#begun.length > 0) this.#finish("");
  }

  #finish(rest: string): void {
    const line = this.#begun.length === 0 ? rest : `${this.#begun.join("")}${rest}`;
    this.#begun = [];
    this.#begunLength = 0;
    this.#take(line.endsWith("\r") ? line.slice(0, -1) : line);
  }
}
