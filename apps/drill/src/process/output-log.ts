/**
 * Collects a command's output as timestamped lines, in bounded memory. Output above a rate limit is
 * discarded instead of left in the pipe, because a program that blocks on its log would miss its
 * lease renewals and be blamed for it.
 */
import type { Readable } from "node:stream";
import { stripVTControlCharacters } from "node:util";

export interface OutputLine {
  readonly timeUs: number;
  readonly stream: "stdout" | "stderr";
  readonly text: string;
}

export const LINE_BYTES_MAX = 500;
/** The sustained rate of lines that are kept from each of stdout and stderr. */
export const LINES_PER_SECOND = 20;
/** The number of lines that are kept from a burst, such as a stack trace. */
export const BURST_LINES = 500;
const LINES_MAX = 10_000;
/** The number of trailing lines of discarded output to keep, since they often explain an exit. */
const LAST_LINES = 10;
/** A flood (output above the rate limit) has ended once the pipe has been idle for this long. */
const SILENCE_MS = 500;
const NEWLINE = 0x0a;
const EMPTY: Buffer = Buffer.alloc(0);

export type OutputSink = Pick<OutputLog, "read">;

export class OutputLog {
  readonly #nowUs: () => number;
  readonly #onLine: (line: OutputLine, source: number) => void;
  #lines: OutputLine[] = [];

  constructor(nowUs: () => number, onLine: (line: OutputLine, source: number) => void = () => {}) {
    this.#nowUs = nowUs;
    this.#onLine = onLine;
  }

  /** Returns a sink for one of several commands, whose lines begin with `label`. */
  labeled(source: number, label: string): OutputSink {
    return { read: (pipe, stream) => this.read(pipe, stream, source, label) };
  }

  /** Reads a pipe until it closes. */
  read(pipe: Readable, stream: OutputLine["stream"], source = 0, label = ""): void {
    const reader = new LineReader(this.#nowUs, (text) => this.#add(stream, label + text, source));
    const silence = setTimeout(() => reader.endFlood(), SILENCE_MS).unref();
    pipe.on("data", (chunk: Buffer) => {
      reader.push(chunk);
      silence.refresh();
    });
    pipe.on("error", () => {}).once("close", () => reader.end());
  }

  /** Returns the retained lines of a period, oldest first. */
  between(fromUs: number, toUs: number = Infinity): readonly OutputLine[] {
    return this.#lines.filter(({ timeUs }) => timeUs >= fromUs && timeUs <= toUs);
  }

  #add(stream: OutputLine["stream"], text: string, source: number): void {
    const line = { timeUs: this.#nowUs(), stream, text };
    if (this.#lines.push(line) > 2 * LINES_MAX) this.#lines = this.#lines.slice(-LINES_MAX);
    this.#onLine(line, source);
  }
}

/** Splits bytes into truncated lines, and limits their rate with a token bucket. */
class LineReader {
  readonly #nowUs: () => number;
  readonly #emit: (text: string) => void;
  #tokens = BURST_LINES;
  #refilledUs: number;
  /** The current line so far. One byte beyond the length limit is kept, to detect truncation. */
  #partial = EMPTY;
  #droppedBytes = 0;
  /** The end of the discarded output. */
  #droppedTail = EMPTY;

  constructor(nowUs: () => number, emit: (text: string) => void) {
    this.#nowUs = nowUs;
    this.#emit = emit;
    this.#refilledUs = nowUs();
  }

  push(chunk: Buffer): void {
    this.#refill();
    let from = 0;
    if (this.#droppedBytes > 0) {
      // Stop discarding only at the start of a line, and only once the bucket holds enough tokens
      // for one second.
      if (this.#tokens < LINES_PER_SECOND) return this.#drop(chunk);
      if (this.#droppedTail.at(-1) !== NEWLINE) {
        from = chunk.indexOf(NEWLINE) + 1;
        if (from === 0) return this.#drop(chunk);
      }
      this.#reportDropped(this.#droppedBytes + from);
    }
    while (from < chunk.length) {
      if (this.#tokens < 1) return this.#drop(chunk.subarray(from));
      const end = chunk.indexOf(NEWLINE, from);
      this.#append(chunk.subarray(from, end === -1 ? chunk.length : end));
      if (end === -1) return;
      this.#tokens -= 1;
      this.#finishLine();
      from = end + 1;
    }
  }

  /** Reports the output that was discarded, and recovers its last lines. */
  endFlood(): void {
    if (this.#droppedBytes === 0) return;
    const isWhole = this.#droppedTail.length === this.#droppedBytes;
    const lines = this.#droppedTail.toString("latin1").split(/(?<=\n)/);
    const lastLines = lines.slice(isWhole ? 0 : 1).slice(-LAST_LINES);
    const last = Buffer.from(lastLines.join(""), "latin1");
    this.#reportDropped(this.#droppedBytes - last.length);
    this.#tokens += lastLines.length;
    this.push(last);
  }

  end(): void {
    this.endFlood();
    if (this.#partial.length > 0) this.#finishLine();
  }

  #refill(): void {
    const nowUs = this.#nowUs();
    const earned = ((nowUs - this.#refilledUs) / 1_000_000) * LINES_PER_SECOND;
    this.#tokens = Math.min(BURST_LINES, this.#tokens + earned);
    this.#refilledUs = nowUs;
  }

  #append(bytes: Buffer): void {
    const length = Math.min(this.#partial.length + bytes.length, LINE_BYTES_MAX + 1);
    if (length > this.#partial.length)
      this.#partial = Buffer.concat([this.#partial, bytes], length);
  }

  #finishLine(): void {
    const text = stripVTControlCharacters(this.#partial.toString("utf8", 0, LINE_BYTES_MAX));
    this.#emit(this.#partial.length > LINE_BYTES_MAX ? `${text}…` : text.replace(/\r$/, ""));
    this.#partial = EMPTY;
  }

  #drop(bytes: Buffer): void {
    const bytesMax = LAST_LINES * LINE_BYTES_MAX;
    this.#droppedBytes += bytes.length;
    const tail = bytes.length >= bytesMax ? bytes : Buffer.concat([this.#droppedTail, bytes]);
    this.#droppedTail = tail.subarray(-bytesMax);
  }

  #reportDropped(bytes: number): void {
    if (bytes > 0)
      this.#emit(`[the drill discarded ${bytes.toLocaleString("en")} bytes of output]`);
    this.#droppedBytes = 0;
    this.#droppedTail = EMPTY;
  }
}
