/** Implements `node.commands` on a `CommandFeed`: it checks the options, and decodes the pages into records. */
import { CommandFeed, FEED_ACTION } from "@raftarium/services";
import type { Coroutine, FeedMonitor } from "@raftarium/services";
import {
  decodeAnswer,
  decodeOutcome,
  decodeValue,
  findArgumentProblem,
  formatValue,
  isRejection,
} from "@raftarium/state-machine";
import { formatCursor, type PageCache, type PastCommand } from "@raftarium/state-machine/replica";
import type { CommandRecord, CommandsOptions } from "./api.ts";
import { checkArguments, refuseArgument } from "./arguments.ts";
import { encodeRequest } from "./encoding.ts";
import { hasTimeLeft, takeTurn } from "./turns.ts";
import { createAbortableIterator } from "./iterators.ts";
import type { ResolvedOptions } from "./options.ts";

/** A larger command or result is decoded on first access. For a smaller one, an accessor would cost more. */
const EAGER_BYTES_MAX = 4096;

const parsedPages = new WeakMap<object, WeakRef<readonly PastCommand[]>>();
/** Keeps a parsed page alive through its last command, which every reader of the page holds. */
const pagesInUse = new WeakMap<PastCommand, readonly PastCommand[]>();
/** The end of the last decoding of each answer that feeds share. */
const answerDecodings = new WeakMap<Uint8Array, Promise<unknown>>();

/** The number of feeds in the process that have started and not ended. */
let feedCount = 0;

const cache: PageCache = (page, parse) => {
  // Only a major collection clears a WeakRef, so every shared page is promoted.
  if (feedCount === 1) return parse();
  const known = parsedPages.get(page)?.deref();
  if (known !== undefined) return known;
  const commands = parse();
  parsedPages.set(page, new WeakRef(commands));
  if (commands.length > 0) pagesInUse.set(commands.at(-1)!, commands);
  return commands;
};

/**
 * @param monitor null unless the node runs a definition
 * @throws RaftError if the options are invalid
 */
export function followCommands(
  monitor: FeedMonitor | null,
  options: CommandsOptions,
  extra: readonly unknown[],
  nodeOptions: ResolvedOptions,
): AsyncIterableIterator<CommandRecord> {
  checkArguments(FEED_ACTION, extra, options, ["after", "reload", "signal"]);
  const problem =
    monitor === null
      ? "expected the result of defineStateMachine as stateMachine, because the log has the results of no other"
      : findOptionsProblem(options);
  refuseArgument(FEED_ACTION, problem);
  const { after = null, reload } = options;
  const question = reload ? encodeRequest(FEED_ACTION, reload.query, nodeOptions, "") : null;
  return createAbortableIterator((signal) => {
    const feed = new CommandFeed(monitor!, { after, question, signal, cache });
    return readRecords(feed, () => monitor!.requireOpen(signal));
  }, options.signal);
}

function findOptionsProblem(options: CommandsOptions): string | null {
  const { after = null, reload } = options;
  if (after !== null && typeof after !== "string")
    return `expected after to be a record's cursor, got ${formatValue(after)}`;
  const isReloadValid = findArgumentProblem([], reload, ["query"]) === null;
  return isReloadValid ? null : `expected reload to be { query }, got ${formatValue(reload)}`;
}

async function* readRecords(
  feed: CommandFeed,
  requireOpen: () => void,
): AsyncGenerator<CommandRecord, void> {
  feedCount += 1;
  try {
    for (;;) {
      const page = await runInTurns(feed.next());
      if (page.kind === "reloaded") {
        const { position, version } = page;
        const answer = await decodeSharedAnswer(page.answer, requireOpen);
        const [cursor, index] = [formatCursor(position), position.number];
        yield { kind: "reloaded", cursor, index, version, answer };
        continue;
      }
      for (const command of page.commands) {
        if (!hasTimeLeft()) await takeTurn();
        requireOpen();
        yield decodeRecord(command);
      }
    }
  } finally {
    feedCount -= 1;
  }
}

/** Runs each step in the feeds' time, and never in the middle of a step of the node. */
async function runInTurns<Value>(coroutine: Coroutine<Value>): Promise<Value> {
  for (let resumed: unknown; ;) {
    await takeTurn();
    const step = coroutine.next(resumed);
    if (step.done === true) return step.value;
    resumed = await new Promise(step.value);
  }
}

/** Decodes one feed's copy of an answer after another, so that their consumers can release them in between. */
function decodeSharedAnswer(answer: Uint8Array, requireOpen: () => void): Promise<unknown> {
  const decode = async (): Promise<unknown> => {
    for (const steps = decodeAnswer(answer); ;) {
      await takeTurn();
      requireOpen();
      const step = steps.next();
      if (step.done === true) return step.value;
    }
  };
  const decoded = answerDecodings.get(answer)?.then(decode) ?? decode();
  answerDecodings.set(answer, decoded.then(ignore, ignore));
  return decoded;
}

function ignore(): void {}

const addCommand = defineField("command", decodeCommand);
const addResult = defineField("result", decodeResult);
const addError = defineField("error", decodeResult);

function decodeRecord(past: PastCommand): CommandRecord {
  const { position, timeMs, version, timerKey, command, result } = past;
  const [cursor, index] = [formatCursor(position), position.number];
  const kind = isRejection(result) ? "rejected" : "applied";
  const record = { kind, cursor, index, timeMs, version, timerKey };
  addCommand(record, command);
  (kind === "applied" ? addResult : addError)(record, result);
  return record as CommandRecord;
}

/**
 * Returns a function that adds an own, enumerable and writable property, whose value no other record shares.
 * All records have the same accessors, because V8 keeps accessors and their closures in the old generation.
 */
function defineField(
  key: string,
  decode: (bytes: Uint8Array) => unknown,
): (record: Record<string, unknown>, bytes: Uint8Array) => void {
  const slot = Symbol(key);
  type Holder = Record<typeof slot, { bytes: Uint8Array | null; value: unknown }>;
  const accessors = {
    enumerable: true,
    configurable: true,
    get(this: Holder): unknown {
      const field = this[slot];
      if (field.bytes !== null) [field.value, field.bytes] = [decode(field.bytes), null];
      return field.value;
    },
    set(this: Holder, value: unknown): void {
      Object.assign(this[slot], { bytes: null, value });
    },
  };
  return (record, bytes) => {
    if (bytes.length <= EAGER_BYTES_MAX) return void (record[key] = decode(bytes));
    Object.defineProperty(record, slot, { value: { bytes, value: undefined } });
    Object.defineProperty(record, key, accessors);
  };
}

function decodeResult(result: Uint8Array): unknown {
  const outcome = decodeOutcome(result);
  return "value" in outcome ? outcome.value : outcome.rejection;
}

function decodeCommand(command: Uint8Array): unknown {
  try {
    return decodeValue(command);
  } catch {
    // A remote client can propose any bytes. They were rejected, and must not end every feed.
    return new Uint8Array(command);
  }
}
