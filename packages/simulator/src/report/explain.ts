/** Prints the story of a run: what the world did, and what the nodes said, up to the violation. */
import { PROMISES } from "@raftarium/checker";
import { capitalised } from "@raftarium/words";
import type { SimulationOptions, SimulationResult } from "../fuzz/simulation.ts";
import { Story, seconds } from "./story.ts";
import { describeWorld } from "./story-world.ts";
import { watchLife } from "./observed-run.ts";

export interface ExplainOptions extends SimulationOptions {
  /** How many lines before the end are shown. */
  readonly linesMax?: number;
}

const LINES_MAX = 200;

/** Runs the seed again, with observation, and returns the end of its story as text. */
export function explain(options: ExplainOptions): string {
  const story = new Story(options.linesMax ?? LINES_MAX);
  const onEvent: SimulationOptions["onEvent"] = (timeUs, text, about) => {
    if (about === undefined) story.world(timeUs, text);
  };
  const result = watchLife({ ...options, onEvent }, (observation) => story.observe(observation));
  return [
    `Seed ${options.seed}, ${options.seconds} s` +
      (options.schedule === undefined ? "" : ", with nothing that it does not need"),
    "",
    describeWorld(result.swarm, options.schedule ?? null),
    "",
    "Below, each line is a moment in seconds, who, and what. WORLD is what is done to the nodes, and",
    "what clients hear; 7:3 is the entry at index 7 of term 3; → 2 4 is a message to nodes 2 and 4.",
    "",
    ...story.end(),
    "",
    ...story.summary(),
    "",
    endOf(result),
    "",
  ].join("\n");
}

function endOf({ violation, simulatedUs }: SimulationResult): string {
  if (violation === null) {
    return `No promise was broken in ${seconds(simulatedUs)} s of simulated time.`;
  }
  const { invariant, explanation } = violation;
  return [
    `BROKEN at ${seconds(simulatedUs)} s: ${invariant}.`,
    `The promise:   ${PROMISES[invariant]}`,
    `What happened: ${capitalised(explanation)}.`,
  ].join("\n");
}
