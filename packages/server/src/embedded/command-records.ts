/** Implements `node.commands` on a `CommandFeed`: it checks the options, and decodes the pages into records. */
import { setImmediate } from "node:timers/promises";
import {
  CommandFeed,
  FEED_ACTION,
  RaftError,
  checkRequestOptions,
  spawn,
} from "@raftarium/services";
import type { FeedMonitor, FeedPage } from "@raftarium/services";
import { decodeOutcome, decodeValue, formatValue } from "@raftarium/state-machine";
import { formatCursor, type PastCommand } from "@raftarium/state-machine/replica";
import type { CommandRecord, CommandsOptions } from "./api.ts";
import { decodeQueryAnswer, encodeRequest } from "./encoding.ts";
import { createAbortableIterator } from "./iterators.ts";
import type { ResolvedOptions } from "./options.ts";

/**
 * All feeds of the process share this much time in each turn of the event loop. Consumers that never
 * wait for I/O would otherwise block the heartbeats while they catch up.
 */
const TURN_MS_MAX = 5;
const turn = { endMs: 0, next: null as Promise<void> | null };

function nextTurn(): Promise<void> {
  turn.next ??= setImmediate().then(() => {
    [turn.endMs, turn.next] = [performance.now() + TURN_MS_MAX, null];
  });
  return turn.next;
}

/**
 * @param monitor null unless the node runs a definition
 * @throws RaftError if the options are invalid
 */
export function followCommands(
  monitor: FeedMonitor | null,
  options: CommandsOptions,
  nodeOptions: ResolvedOptions,
): AsyncIterableIterator<CommandRecord> {
  checkRequestOptions(FEED_ACTION, options);
  const problem =
    monitor === null
      ? "expected the result of defineStateMachine as stateMachine, because the log has the results of no other"
      : findOptionsProblem(options);
  if (problem !== null)
    throw new RaftError("invalid", "failed", `cannot ${FEED_ACTION}: ${problem}`);
  const { after = null, reload } = options;
  const question = reload ? encodeRequest(FEED_ACTION, reload.query, nodeOptions, "") : null;
  return createAbortableIterator((signal) => {
    const feed = new CommandFeed(monitor!, { after, question, signal });
    return readRecords(feed, () => monitor!.requireOpen(signal), nodeOptions);
  }, options.signal);
}

function findOptionsProblem(options: CommandsOptions): string | null {
  const { after = null, reload } = options;
  // A misnamed cursor would make the feed repeat every retained command.
  const unknown = Object.keys(options).find((key) => !["after", "reload", "signal"].includes(key));
  if (unknown !== undefined)
    return `expected only the options after, reload and signal, got ${formatValue(unknown)}`;
  if (after !== null && typeof after !== "string")
    return `expected after to be a record's cursor, got ${formatValue(after)}`;
  const isReloadValid =
    reload === undefined ||
    (typeof reload === "object" &&
      reload !== null &&
      Object.keys(reload).every((key) => key === "query"));
  return isReloadValid ? null : `expected reload to be { query }, got ${formatValue(reload)}`;
}

async function* readRecords(
  feed: CommandFeed,
  requireOpen: () => void,
  nodeOptions: ResolvedOptions,
): AsyncGenerator<CommandRecord, void> {
  for (;;) {
    // The caller may be in the middle of a step of the node, and a page may have no other pause.
    await nextTurn();
    const page = await new Promise<FeedPage>((resolve, reject) =>
      spawn(feed.next(), resolve, reject),
    );
    if (page.kind === "reloaded") {
      const answer = await decodeQueryAnswer(page.answer, nodeOptions);
      const { position } = page;
      yield { kind: "reloaded", cursor: formatCursor(position), index: position.number, answer };
      continue;
    }
    for (const command of page.commands) {
      while (performance.now() > turn.endMs) await nextTurn();
      requireOpen();
      yield decodeRecord(command);
    }
  }
}

function decodeRecord(past: PastCommand): CommandRecord {
  const { position, timeMs, version, timerKey } = past;
  const [cursor, index] = [formatCursor(position), position.number];
  const fields = { cursor, index, timeMs, version, timerKey, command: decodeCommand(past) };
  const outcome = decodeOutcome(past.result);
  return "value" in outcome
    ? { kind: "applied", ...fields, result: outcome.value }
    : { kind: "rejected", ...fields, error: outcome.rejection };
}

function decodeCommand({ command }: PastCommand): unknown {
  try {
    return decodeValue(command);
  } catch {
    // A remote client can propose any bytes. They were rejected, and must not end every feed.
    return new Uint8Array(command);
  }
}
