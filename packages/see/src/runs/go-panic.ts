/** Reads the message and the stack that Go prints when a process panics. */
import { richText } from "@raftarium/narration";
import type { NodeId } from "@raftarium/raft";
import type { NodeFormatter } from "../explain/format.ts";
import type { Finding } from "../run.ts";
import { skipReasonOfTracerPanic, type SkipReason } from "../skips.ts";

/** A timeout and a deadlock are left to the progress analysis, which finds their cause. */
const MESSAGE = /^(?:panic|fatal error): (?!test timed out|all goroutines are asleep)(.{1,300})/;
const FILE_AND_LINE = /^\s+(?:.*[/\\])?([^/\\]+\.go:\d+)(?: |$)/;
/** Matches the functions of the standard library and of the lab's support packages. */
const LIBRARY_CALL =
  /^(?:panic\(|(?:runtime|internal|sync|reflect|testing|log|fmt|math|time|sort|slices|maps|bytes|strings|encoding|container)[./])|\blab(?:rpc|gob)\./;
const TRACER_CALL = /^[^(]*\.(?:\(\*)?raftarium[A-Z]/;
/** Matches the calls that the tracer makes for the program: on its lock, and on its network. */
const FORWARDED_CALL = /\blab(?:rpc|gob)\.|raftarium(?:Lock|ReadLock|Cond)\b/;
/** Matches the errors that can strike in any function. */
const EXHAUSTION = /stack overflow|out of memory/;
const LINE_LENGTH_MAX = 500;

export class GoPanic {
  readonly #message: string;
  readonly #moment: Pick<Finding, "atUs" | "line">;
  /** The program's innermost line, and its caller. */
  readonly #places: string[] = [];
  /** The nodes whose processes have ended by themselves since the panic began. */
  readonly crashedIds = new Set<NodeId>();
  /** The code that has panicked, or null until the stack shows it. */
  #origin: "program" | "tracer" | null = null;
  #stackCount = 0;
  #previousLine = "";

  private constructor(message: string, moment: Pick<Finding, "atUs" | "line">) {
    // Go prints only the error's type if a deferred call fails during the panic.
    this.#message = message
      .replace(/^\(runtime\.boundsError\) .*/, "index or slice bounds out of range")
      .replace(/ \[recovered.*/, "");
    this.#moment = moment;
  }

  /** Returns the panic that begins with this line, or null. */
  static parse(text: string, atUs: number, line: number): GoPanic | null {
    const message = MESSAGE.exec(text)?.[1];
    return message === undefined ? null : new GoPanic(message, { atUs, line });
  }

  /** True once a stack has followed. A program may also print the message of a panic that it survives. */
  get hasStack(): boolean {
    return this.#stackCount > 0;
  }

  /** Returns why the run is inconclusive if the tracer's own logic has panicked, or else null. */
  get defect(): SkipReason | null {
    const isDefect = this.#origin === "tracer" && !EXHAUSTION.test(this.#message);
    return isDefect ? skipReasonOfTracerPanic(this.#message) : null;
  }

  takeLine(text: string): void {
    if (/^goroutine \d+ .*\]:$/.test(text)) this.#stackCount += 1;
    // The first stack is that of the goroutine that has panicked.
    if (this.#stackCount !== 1 || this.#places.length === 2) return;
    const place = FILE_AND_LINE.exec(text.slice(0, LINE_LENGTH_MAX))?.[1];
    const isLibrary = LIBRARY_CALL.test(this.#previousLine.replace(/^created by /, ""));
    if (place !== undefined && !isLibrary && !place.startsWith("raftarium_"))
      this.#places.push(place);
    if (this.#places.length > 0 || FORWARDED_CALL.test(text)) this.#origin ??= "program";
    else if (TRACER_CALL.test(text.slice(0, LINE_LENGTH_MAX))) this.#origin ??= "tracer";
    this.#previousLine = text;
  }

  finding(naming: NodeFormatter): Finding {
    const [place, caller] = this.#places;
    const where = (place ? ` at ${place}` : "") + (caller ? ` (called from ${caller})` : "");
    const nodeIds = [...this.crashedIds].toSorted((a, b) => a - b);
    const subject = nodeIds.length === 1 ? naming.Node(nodeIds[0]!) : "The program";
    // The stack does not say which of several processes has printed it.
    const crashes = nodeIds.length > 1 ? ` The processes of ${naming.nodes(nodeIds)} crashed.` : "";
    return {
      ...this.#moment,
      kind: "trouble",
      name: "panic",
      sentence: richText`${subject} panicked${where}: ${this.#message}.${crashes}`,
      promise: "A node keeps running until the test stops it.",
      cause: "The test's output has the whole stack.",
      nodeIds,
      steps: [],
      source: null,
      section: null,
      lessonId: null,
    };
  }
}
