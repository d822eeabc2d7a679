/** Formats a run's settings and event trace, up to the first invariant violation. */
import { INVARIANTS } from "@raftarium/checker";
import { invariantName, capitalized } from "@raftarium/narration";
import type { SimulationOptions, SimulationResult } from "../fuzz/simulation.ts";
import { EventTrace, formatSeconds } from "./event-trace.ts";
import { describeSettings } from "./describe-settings.ts";
import { observeRun } from "./observed-run.ts";

export interface ExplainOptions extends SimulationOptions {
  /** Maximum number of trace lines to show, counted from the end. Defaults to 200. */
  readonly linesMax?: number;
}

const LINES_MAX = 200;

/** Reruns the seed with an observer and returns the end of its event trace as text. */
export function explain(options: ExplainOptions): string {
  const trace = new EventTrace(options.linesMax ?? LINES_MAX);
  const onEvent: SimulationOptions["onEvent"] = (timeUs, text, about) => {
    if (about === undefined) trace.addSimulatorEvent(timeUs, text);
  };
  const result = observeRun({ ...options, onEvent }, (observation) => trace.observe(observation));
  return [
    `Seed ${options.seed}, ${options.seconds} s` +
      (options.schedule === undefined ? "" : ", with a fixed fault schedule"),
    "",
    describeSettings(result.swarm, options.schedule ?? null),
    "",
    "Each line shows the time in seconds, the source and the event. SIM marks faults and client results.",
    "7:3 is the entry at index 7 with term 3, and → 2 4 is a message to nodes 2 and 4.",
    "",
    ...trace.end(),
    "",
    ...trace.summary(),
    "",
    formatOutcome(result),
    "",
  ].join("\n");
}

function formatOutcome({ violation, simulatedUs }: SimulationResult): string {
  if (violation === null) {
    return `No invariant was violated in ${formatSeconds(simulatedUs)} s of simulated time.`;
  }
  const { invariant, explanation } = violation;
  return [
    `VIOLATION at ${formatSeconds(simulatedUs)} s: ${invariantName(invariant)}.`,
    `Invariant:     ${INVARIANTS[invariant]}`,
    `What happened: ${capitalized(explanation)}.`,
  ].join("\n");
}
