/**
 * Imports Jepsen histories. Supported operations are read, write and cas on one or many registers,
 * and transactions that read, write and append to lists. Other operations are skipped and reported
 * to the user.
 */
import type { Operation } from "../history.ts";
import { HistoryError, type ParsedHistory } from "../history-file.ts";
import { microOpsToAction } from "./actions.ts";
import { pairJepsenEvents, type JepsenCall } from "./calls.ts";
import { NEMESIS, numberClients } from "./clients.ts";
import { parseJepsenEvents, type JepsenEvent } from "./events.ts";
import { AppendLists } from "./lists.ts";
import {
  usesIndependentRegisters,
  hasUnparsedRead,
  microOpsOf,
  type DecomposedCall,
} from "./micro-ops.ts";

const SUPPORTED = "registers (read, write, cas) and transactions that read, write or append";

/**
 * Parses a Jepsen history, or returns null if the text is not one.
 *
 * @throws HistoryError for the first invalid line, or if no operation is supported.
 */
export function parseJepsen(text: string): ParsedHistory | null {
  const parsedEvents = parseJepsenEvents(text);
  if (parsedEvents === null) return null;
  const events = [...parsedEvents];
  const clients = numberClients(events);
  const { calls, faults, timesNote } = pairJepsenEvents(events, clients);
  const independent = usesIndependentRegisters(calls);
  const known: DecomposedCall[] = [];
  const unsupported: JepsenCall[] = [];
  for (const call of calls) {
    const steps = microOpsOf(call, independent);
    if (steps !== null) known.push({ call, steps });
    else unsupported.push(call);
  }
  const invocations = unsupported.map(({ invocation }) => invocation);
  const ofOtherProcesses = events.filter(
    ({ process, type }) => type === "invoke" && !clients.has(process) && !NEMESIS.test(process),
  );
  const skipped = [...invocations, ...ofOtherProcesses];
  const [names, writers] = [countByName(skipped), countByName(invocations)];
  if (known.length === 0 && unsupported.length > 0) {
    throw new HistoryError(calls[0]!.invocation.line, `expected ${SUPPORTED}, got only ${names}`);
  }
  const lists = new AppendLists(known);
  const history = known.map(({ call, steps }): Operation => {
    const { client, outcome, call: from, return: to } = call;
    const action = microOpsToAction(steps, lists, outcome);
    return { client, action, call: from, return: to, outcome };
  });
  const unparsedRead = unsupported.find(hasUnparsedRead);
  return {
    history,
    lines: known.map(({ call }) => call.invocation.line),
    faults,
    notes: names === "" ? [] : [`not checked: ${names}; the checker supports ${SUPPORTED}`],
    doubts: writers === "" ? [] : [`unchecked operations may have written: ${writers}`],
    timesNote,
    ...(unparsedRead && { unparsedReadLine: unparsedRead.invocation.line }),
  };
}

/** Counts operations by name, as in "3 enqueue, 1 drain". */
function countByName(invocations: readonly JepsenEvent[]): string {
  const counts = new Map<string, number>();
  for (const { f } of invocations) counts.set(f, (counts.get(f) ?? 0) + 1);
  return [...counts].map(([f, count]) => `${count} ${f}`).join(", ");
}
