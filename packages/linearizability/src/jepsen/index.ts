/**
 * Imports Jepsen histories. Supported operations are read, write and cas on one or many registers,
 * and transactions that read, write and append to lists. Other operations are skipped and reported
 * to the user.
 */
import type { Operation } from "../history.ts";
import { HistoryError, type ParsedHistory } from "../history-file.ts";
import { microOpsToAction } from "./actions.ts";
import { pairJepsenEvents, type JepsenCall } from "./calls.ts";
import { parseJepsenEvents } from "./events.ts";
import { AppendLists } from "./lists.ts";
import { usesIndependentRegisters, microOpsOf, type MicroOp } from "./micro-ops.ts";

const SUPPORTED = "registers (read, write, cas) and transactions that read, write or append";

/**
 * Parses a Jepsen history, or returns null if the text is not one.
 *
 * @throws HistoryError for the first invalid line, or if no operation is supported.
 */
export function parseJepsen(text: string): ParsedHistory | null {
  const events = parseJepsenEvents(text);
  if (events === null) return null;
  const { calls, faults, timesNote } = pairJepsenEvents(events);
  const independent = usesIndependentRegisters(calls);
  const known: { readonly call: JepsenCall; readonly steps: readonly MicroOp[] }[] = [];
  const unsupported = new Map<string, number>();
  for (const call of calls) {
    const steps = microOpsOf(call, independent);
    if (steps !== null) known.push({ call, steps });
    else unsupported.set(call.invocation.f, (unsupported.get(call.invocation.f) ?? 0) + 1);
  }
  const names = [...unsupported].map(([f, count]) => `${count} ${f}`).join(", ");
  if (known.length === 0 && names !== "") {
    throw new HistoryError(calls[0]!.invocation.line, `expected ${SUPPORTED}, got only ${names}`);
  }
  const completed = known.filter(({ call }) => call.outcome === "ok").map(({ steps }) => steps);
  const lists = new AppendLists(completed);
  const history = known.map(({ call, steps }): Operation => {
    const { invocation, outcome, call: from, return: to } = call;
    const action = microOpsToAction(steps, lists, outcome);
    return { client: Number(invocation.process), action, call: from, return: to, outcome };
  });
  return {
    history,
    lines: known.map(({ call }) => call.invocation.line),
    faults,
    notes: names === "" ? [] : [`not checked: ${names}; the checker supports ${SUPPORTED}`],
    doubts: names === "" ? [] : [`unchecked operations may have written: ${names}`],
    timesNote,
  };
}
