/** Tests the exit code of a user's state machine that has violated no invariant. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { COMMAND_COUNTER_NAMES } from "@raftarium/machine-testing";
import { expect, onTestFinished, test, vi } from "vitest";
import { RETURNED_PROMISE } from "./invariant.ts";
import { parseSimulateOptions } from "./options.ts";
import { main } from "./program.ts";
import { emptySummary, toJsonReport } from "./report.ts";
import { addSequences, type SequenceTotals } from "./sequence/totals.ts";
import { SimulationThread } from "./simulation-thread.ts";

const NOTES = [{ seed: 1, explanation: "" }];

test.each<[number, string, number, Partial<SequenceTotals>]>([
  [0, "in 1 seed.", 1, {}],
  [0, "in 1 seed.", 0, { commands: 2, rejected: 1 }],
  [0, "in 1 seed.", 1, { warnings: NOTES }],
  [66, "but the state machine accepted no command.", 0, { commands: 2, rejected: 2 }],
  [66, "but 1 sequence did not finish.", 1, { unfinished: NOTES }],
  [66, "but the invariant gave no verdict.", 1, { unchecked: { [RETURNED_PROMISE]: 1 } }],
  [1, "differs from plain JavaScript in 1 sequence.", 1, { differences: NOTES }],
])(
  "the exit code is %i and the output ends with '%s' if clusters accept %i commands and sequences have %j",
  async (exitCode, ending, acceptedCount, sequences) => {
    const directory = mkdtempSync(join(tmpdir(), "conclusion-"));
    const stdout = vi.spyOn(process.stdout, "write").mockReturnValue(true);
    vi.spyOn(process.stderr, "write").mockReturnValue(true);
    vi.spyOn(SimulationThread.prototype, "run").mockResolvedValue(null);
    onTestFinished(() => {
      vi.restoreAllMocks();
      rmSync(directory, { recursive: true });
    });
    const summary = { ...emptySummary(), seeds: 1 };
    if (acceptedCount > 0) summary.faults[COMMAND_COUNTER_NAMES.accepted] = acceptedCount;
    addSequences(summary.sequences, sequences);
    const args = ["--state-machine", "machine.mjs"];
    const options = parseSimulateOptions([...args, "--seeds", "1"]);
    const report = toJsonReport(options, summary, [], { shrunk: null, story: null });
    const file = join(directory, "part.json");
    writeFileSync(file, JSON.stringify(report));
    expect(await main([...args, "--merge", file])).toBe(exitCode);
    expect(stdout.mock.lastCall?.[0]).toContain(ending);
  },
);
