/** Tests what the walkthrough of a timer says about its outcome. */
import type { BatchCommandView, ObservationBody } from "@raftarium/observer";
import { clusterOf } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { WalkthroughBuilder } from "./builder.ts";

const SUCCEEDED = { description: "{}", timerKey: '"t"', returned: "1", changes: ["a = 1"] };
const REJECTED = "The command was rejected with Error: no. The recording lacks its changes.";

/** @param error the error in the leader's report of the timer, or null if there is no report */
function findFirstStep(commands: BatchCommandView[], error: string | null, isJob = false) {
  const timer = { key: '"t"', index: 1 };
  const subject = { kind: "timer", ...timer, term: 1, fromUs: 0 } as const;
  const builder = new WalkthroughBuilder(subject, clusterOf([{ role: "leader", term: 1 }]));
  const batch = { commands, count: 6, rejectedCount: 1, skippedCount: 0, timerCount: 6 };
  const intent = { writes: [], conditional: false, batch };
  const entries = [{ index: 1, term: 1, kind: "command", description: "", intent }] as const;
  const bodies: ObservationBody[] = [{ kind: "log-appended", entries }];
  const report = { ...timer, command: "{}", returned: "1", isLastReported: false };
  if (error !== null) bodies.push({ kind: "timer-fired", ...report, error, isJob });
  for (const [at, body] of bodies.entries())
    builder.take({ nodeId: 1, incarnation: 1, sequence: at + 1, timeUs: at + 1, body });
  return builder.finish().steps[0]!;
}

test.each<[string, BatchCommandView[], string | null, string]>([
  ["lists it", [SUCCEEDED], "", "The command returned 1. Its changes: a = 1."],
  ["does not list it", [], "Error: no", REJECTED],
  ["lists only its earlier run", [SUCCEEDED], "Error: no", REJECTED],
  [
    "does not list it, and no report follows",
    [],
    null,
    "The outcome is unknown, because the recording lacks it.",
  ],
])("a timer has its true outcome if the view of its entry %s", (_, commands, error, note) => {
  expect(findFirstStep(commands, error).note).toBe(note);
});

test("the completion of a job is named as one", () => {
  const { title, note } = findFirstStep([SUCCEEDED], "", true);
  expect([title, note]).toEqual([
    "Node 1 runs apply for the command that completes the job.",
    "The command returned 1. Its changes: a = 1.",
  ]);
});

test.each([
  [SUCCEEDED, "", "Node 1 runs apply for the due timer's command."],
  [
    { ...SUCCEEDED, error: "Error", isFailedAttempt: true },
    "Error",
    "Node 1 records a failed attempt of a job.",
  ],
  [SUCCEEDED, "Error: no", "Node 1 rejects the due timer's command."],
  [
    { description: "{}", timerKey: '"t"', changes: [] },
    null,
    "Node 1 does not run the due timer's command.",
  ],
])("the title says whether a command ran or was rejected: %#", (command, error, title) => {
  expect(findFirstStep([command], error).title).toBe(title);
});
