/** Tests when a campaign skips its remaining sequences. */
import { expect, onTestFinished, test, vi } from "vitest";
import { formatConclusion } from "../conclusion.ts";
import { parseSimulateOptions } from "../options.ts";
import { addToSummary, emptySummary } from "../report.ts";
import { runSeeds } from "../runner.ts";
import { SimulationThread } from "../simulation-thread.ts";
import { emptySequenceTotals } from "./totals.ts";

test.each([
  [[1, 2, 3, 4], "3 sequences did not finish, and the timeouts caused 7 more to be skipped"],
  [[2, 4, 6, 8], "4 sequences did not finish"],
])("if the sequences of the seeds %j time out, %s", async (slowSeeds, caveat) => {
  const thread = vi.spyOn(SimulationThread.prototype, "run").mockImplementation(async (task) => {
    if (task.kind !== "generate") return { ...task, violation: null, faults: [], probes: [] };
    if (slowSeeds.includes(task.seed)) return { budget: "time", explanation: "" };
    return { violation: null, sequences: emptySequenceTotals() };
  });
  onTestFinished(() => thread.mockRestore());
  const options = parseSimulateOptions("--state-machine slow.mjs --seeds 10 --jobs 1".split(" "));
  const summary = emptySummary();
  summary.sequences.commands = 1;
  await runSeeds(options, (result) => addToSummary(summary, result), new AbortController().signal);
  expect(formatConclusion(options, summary, undefined, { shrunk: null, story: null }, null)).toBe(
    `No invariant was violated in 10 seeds, but ${caveat}.`,
  );
});
