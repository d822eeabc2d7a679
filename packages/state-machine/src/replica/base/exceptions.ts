/** Counts a state machine's exceptions, and reports its bugs at a bounded rate. */
import { isProgrammingError } from "../../machine/bugs.ts";

/** Each window reports this many different stacks, and each of them once. */
const REPORTS_PER_WINDOW_MAX = 10;
const WINDOW_MS = 60_000;
/** The message is cut to this length, because it may quote a command. */
const MESSAGE_CHARACTERS_MAX = 1000;

export interface ExceptionListener {
  /** @param error has the name, the message and the stack of the exception */
  onBug?(message: string, error: Error): void;
}

export class ExceptionMonitor {
  /** The count since the node started, which includes the replay of its log. */
  rejectedCount = 0;
  /** The number of times that a job's handler has failed in this process. */
  failedJobCount = 0;
  /** The bugs of `apply` count where it runs, which is on the leader from cluster version 5. */
  readonly bugCounts = { apply: 0, query: 0 };
  readonly #listeners: Iterable<ExceptionListener>;
  readonly #monotonicMs: () => number;
  readonly #reportedStacks = new Set<string>();
  #windowEndMs = -Infinity;

  constructor(listeners: Iterable<ExceptionListener>, monotonicMs: () => number) {
    this.#listeners = listeners;
    this.#monotonicMs = monotonicMs;
  }

  /** Records a value that the state machine has thrown, which can be anything. */
  record(source: "apply" | "query", thrown: unknown): void {
    const bug = copyBug(thrown);
    if (bug === null) return;
    this.bugCounts[source] += 1;
    this.#advanceWindow();
    const stacks = this.#reportedStacks;
    if (stacks.size >= REPORTS_PER_WINDOW_MAX || stacks.has(bug.stack!)) return;
    stacks.add(bug.stack!);
    const message = `the state machine has a bug in ${source}: ${bug.name}: ${bug.message}`;
    for (const listener of this.#listeners) listener.onBug?.(message, bug);
  }

  #advanceWindow(): void {
    const nowMs = this.#monotonicMs();
    if (nowMs < this.#windowEndMs) return;
    this.#windowEndMs = nowMs + WINDOW_MS;
    this.#reportedStacks.clear();
  }
}

/** Returns null unless the value is a bug. The copy omits other fields, which may hold expired drafts. */
function copyBug(thrown: unknown): Error | null {
  try {
    const { name, message } = thrown as Error;
    const text = message.slice(0, MESSAGE_CHARACTERS_MAX);
    if (!isProgrammingError(`${name}: ${text}`)) return null;
    const stack = String((thrown as Error).stack).replace(message, () => text);
    return Object.defineProperties(new Error(text), {
      name: { value: name },
      stack: { value: stack },
    });
  } catch {
    return null;
  }
}
