/**
 * Detects data that the logging helpers of releases up to 0.6.0 dropped, because users keep their
 * copies. These helpers print private fields, arrays and maps as `{}`, which makes different
 * commands look equal. Later helpers put `lossless` in their `start` event.
 */
import { splitEntry } from "../entries.ts";
import { isEmptyObject, type JsonObject } from "../events.ts";
import { DEPTH_MAX, integerOf } from "../fields.ts";
import { SKIP_REASONS, type InputPosition } from "../skips.ts";
import type { Ambiguity } from "../runs/run-separation.ts";
import type { ProgramVocabulary } from "../vocabulary.ts";

/** Only the format of `life` shows that a helper printed an event. */
const PYTHON_LIFE = /^[0-9a-f]{12}$/;
const OTHER_LIFE = /^(?:[0-9a-f]{16}-\d+|-?\d{10,}|0\.\d+)$/;
/** Python's text for an object without public fields, except for a means of synchronization. */
const PYTHON_OBJECT = /^<(?!threading\.|asyncio\.|queue\.)[\w.<>]+ object at 0x\w+>$/;
/** The remains of a Java buffer or optional object, or of bytes that are not UTF-8. */
const REMAINS = /^java\.nio\.\w+\[pos=|^Optional\[\[?[\w.$]+@[0-9a-f]+\]$|\ufffd/;
const NO_OP = /\bno[-_ ]?op/i;
const PATHS_MAX = 10_000;

/** The path under which whole messages are tracked. Paths within commands begin with a dot. */
const MESSAGE = "message";

export class DroppedData {
  readonly #vocabulary: ProgramVocabulary;
  /**
   * For each path, the first event in which it was empty, or null once it has had content. A value
   * may really be empty, such as a no-op, so only a path that never has content counts as dropped.
   */
  readonly #emptySince = new Map<string, InputPosition | null>();
  #droppedAt: InputPosition | null = null;
  /** The latest entry whose whole command was empty. */
  #noOp: { readonly term: number; readonly index: number } | null = null;
  #isLossless = false;
  #isPython = false;

  constructor(vocabulary: ProgramVocabulary) {
    this.#vocabulary = vocabulary;
  }

  /** Inspects an event. Returns false for a message that has nothing left to check. */
  take(event: JsonObject, position: InputPosition): boolean {
    const { raft, life, lossless, log, from, command, message } = event;
    this.#isLossless ||= lossless === true;
    if (this.#isLossless || (typeof life !== "string" && typeof life !== "number")) return true;
    this.#isPython = typeof life === "string" && PYTHON_LIFE.test(life);
    if (!this.#isPython && !OTHER_LIFE.test(String(life))) return true;
    if (raft === "applied") this.#visit(command, [], position);
    if (Array.isArray(log)) this.#takeEntries(log, integerOf(from) ?? 1, position);
    if (message === undefined) return true;
    this.#record(MESSAGE, isEmptyObject(message) ? position : null);
    return this.#emptySince.get(MESSAGE) === null;
  }

  /** Returns an event of the finished run that lacks data, or null. */
  end(): Ambiguity | null {
    const position =
      this.#droppedAt ?? [...this.#emptySince.values()].find((each) => each !== null);
    this.#emptySince.clear();
    return position === undefined ? null : { skip: SKIP_REASONS.droppedData, position };
  }

  #takeEntries(entries: readonly unknown[], from: number, position: InputPosition): void {
    for (const [at, entry] of entries.entries()) {
      const { term, command } = splitEntry(entry, this.#vocabulary);
      if (term === null || term <= 0) continue;
      this.#visit(command, [], position);
      if (!this.#isEmpty(command)) continue;
      // A term has one no-op, so a second empty command has lost its content.
      const index = from + at;
      if (this.#noOp?.term === term && this.#noOp.index !== index) this.#droppedAt ??= position;
      this.#noOp = { term, index };
    }
  }

  #isEmpty(value: unknown): boolean {
    if (!this.#isPython) return isEmptyObject(value);
    return typeof value === "string" && PYTHON_OBJECT.test(value) && !NO_OP.test(value);
  }

  #visit(value: unknown, path: readonly string[], position: InputPosition): void {
    const text = typeof value === "string" ? value : "";
    if ((value ?? "") === "" || NO_OP.test(text) || path.length >= DEPTH_MAX) return;
    if (REMAINS.test(text)) this.#droppedAt ??= position;
    this.#record(`.${path.join(".")}`, this.#isEmpty(value) ? position : null);
    if (typeof value !== "object" || value === null) return;
    for (const [name, field] of Object.entries(value)) {
      if (!NO_OP.test(name)) this.#visit(field, [...path, name], position);
    }
  }

  #record(path: string, emptyAt: InputPosition | null): void {
    if (this.#emptySince.has(path)) {
      // A path keeps its first empty event until it has content.
      if (emptyAt === null) this.#emptySince.set(path, null);
    } else if (this.#emptySince.size < PATHS_MAX) {
      this.#emptySince.set(path, emptyAt);
    }
  }
}
