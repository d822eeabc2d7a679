/** Pairs the invocations in a Jepsen history with their completions. */
import type { FaultBand, Outcome } from "../history.ts";
import { HistoryError } from "../history-file.ts";
import { createTimeMapping } from "../history-times.ts";
import type { JepsenEvent } from "./events.ts";

export interface JepsenCall {
  readonly client: number;
  readonly invocation: JepsenEvent;
  /** The completion event, or the invocation if the operation never completed. */
  readonly completion: JepsenEvent;
  readonly outcome: Outcome;
  readonly call: number;
  /** The time of the response, or null if the outcome is unknown. */
  readonly return: number | null;
}

export interface JepsenCallHistory {
  readonly calls: readonly JepsenCall[];
  readonly faults: readonly FaultBand[];
  readonly timesNote: string;
}

const OUTCOMES: Readonly<Record<string, Outcome>> = { ok: "ok", fail: "fail", info: "unknown" };

/** @param clients the number of each client process. All other processes inject faults. */
export function pairJepsenEvents(
  all: readonly JepsenEvent[],
  clients: ReadonlyMap<string, number>,
): JepsenCallHistory {
  const pairs: { readonly invocation: number; completion: number | null }[] = [];
  const open = new Map<string, (typeof pairs)[number]>();
  const bands: { readonly label: string; readonly from: number; to: number | null }[] = [];
  for (const [at, event] of all.entries()) {
    const { process, type, line } = event;
    if (!clients.has(process)) noteFault(bands, event, at);
    else if (type === "invoke") {
      if (open.has(process)) {
        throw new HistoryError(
          line,
          `process ${process} invokes an operation while its previous one is pending`,
        );
      }
      const pair = { invocation: at, completion: null };
      pairs.push(pair);
      open.set(process, pair);
    } else {
      const pair = open.get(process);
      if (pair === undefined) {
        throw new HistoryError(
          line,
          `process ${process} completes an operation that it did not invoke`,
        );
      }
      pair.completion = at;
      open.delete(process);
    }
  }
  const { timeOf, note } = timesOf(all);
  const calls = pairs.map(({ invocation, completion }): JepsenCall => {
    const completionEvent = completion === null ? undefined : all[completion];
    const outcome = OUTCOMES[completionEvent?.type ?? "info"]!;
    const end = completion === null || outcome === "unknown" ? null : timeOf(completion);
    const [first, last] = [all[invocation]!, completionEvent ?? all[invocation]!];
    const [client, call] = [clients.get(first.process)!, timeOf(invocation)];
    return { client, invocation: first, completion: last, outcome, call, return: end };
  });
  const faults = bands.map(({ label, from, to }): FaultBand => {
    return { label, from: timeOf(from), to: to === null ? null : timeOf(to) };
  });
  return { calls, faults, timesNote: note };
}

/**
 * Records the start or end of a fault interval, given an event such as `start-partition`,
 * `stop-partition`, `start` or `stop`. Jepsen records each of these events twice.
 */
function noteFault(
  bands: { readonly label: string; readonly from: number; to: number | null }[],
  { f }: JepsenEvent,
  at: number,
): void {
  const [, verb = "", faultName = ""] = /^(start|stop|heal)-?(.*)$/.exec(f) ?? [];
  const label = faultName === "" ? "fault" : faultName;
  const open = bands.findLast((band) => band.label === label && band.to === null);
  if (verb === "start" && open === undefined) bands.push({ label, from: at, to: null });
  else if (verb !== "start" && verb !== "" && open !== undefined) open.to = at;
}

/**
 * Assigns a time to each event. The event order is authoritative, so recorded times are used only
 * if they strictly increase across invocations and completions.
 */
function timesOf(events: readonly JepsenEvent[]) {
  const bounds = events.filter(({ type }) => type !== "info");
  const isOrdered = bounds.every(({ time }, at) => {
    const before = at === 0 ? null : bounds[at - 1]!.time;
    return time !== null && (before === null || time > before);
  });
  if (!isOrdered || events.some(({ time }) => time === null)) {
    return { timeOf: (at: number): number => at, note: "times are positions in the history" };
  }
  const times = createTimeMapping(events.map(({ time }) => time!));
  return { timeOf: (at: number): number => times.of(events[at]!.time!), note: times.note };
}
