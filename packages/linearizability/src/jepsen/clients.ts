/** Distinguishes the clients of a Jepsen history from the processes that inject faults. */
import { HistoryError } from "../history-file.ts";
import type { JepsenEvent } from "./events.ts";
import { isSupportedOperation } from "./micro-ops.ts";

/** Matches the process that injects faults. The text formats keep the keyword's colon. */
export const NEMESIS = /^:?nemesis$/;

/**
 * Returns the number of each client process. A process with a name instead of a number is a client
 * if it invokes a supported operation, and gets an unused number.
 */
export function numberClients(events: readonly JepsenEvent[]): ReadonlyMap<string, number> {
  const clients = new Map<string, number>();
  const names = new Set<string>();
  let unused = 0;
  for (const { process, type, f, line } of events) {
    if (/^\d+$/.test(process)) {
      clients.set(process, Number(process));
      unused = Math.max(unused, Number(process) + 1);
    } else if (type === "invoke" && isSupportedOperation(f) && !NEMESIS.test(process)) {
      if (process === "") throw new HistoryError(line, 'expected a field "process", got none');
      names.add(process);
    }
  }
  for (const [at, name] of [...names].entries()) clients.set(name, unused + at);
  return clients;
}
