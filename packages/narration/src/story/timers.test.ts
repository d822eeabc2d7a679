/** Tests that the story tells a job from a timer, and a failure from a success. */
import { clusterOf, stampObservations, type ObservationSpec } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { spansToText } from "../spans.ts";
import { TimerLines } from "./timers.ts";

test.each([
  [false, "", "The timer a fired: mail", /^$/],
  [false, "Error", "The timer a failed: mail", /The timer is kept/],
  [true, "", "The job a was completed: mail", /^$/],
  [true, "Error", "The job a was handled, but its command failed: mail", /is kept as a timer/],
])("a run with isJob %s and the error %j has the title %j", (isJob, error, title, caveat) => {
  const run = { index: 1, key: "a", command: "mail", returned: "", isLastReported: false };
  const retry = error === "" ? {} : { retryInMs: 1000 };
  const [fired] = stampObservations([[1, { kind: "timer-fired", ...run, ...retry, error, isJob }]]);
  const line = new TimerLines().take(fired!, () => clusterOf(1))[0]!;
  expect([spansToText(line.title), line.caveat]).toEqual([title, expect.stringMatching(caveat)]);
});

test("each failed attempt of a job revises its line once, whichever nodes report it", () => {
  const applied = (nodeId: number, appliedIndex: number, attempts: number): ObservationSpec => {
    const job = { key: "a", command: "mail", dueMs: 0, setMs: 0, error: "Error", isJob: true };
    const pendingTimers = { earliest: [{ ...job, attempts }], count: 1, failingCount: 0 };
    return [nodeId, { kind: "applied", appliedIndex, rows: [], pendingTimers }];
  };
  const source = new TimerLines();
  const lines = stampObservations([
    applied(1, 1, 0),
    applied(1, 2, 1),
    applied(1, 3, 2),
    applied(2, 2, 1),
    applied(2, 3, 2),
    applied(1, 4, 2),
  ]).flatMap((observation) => source.take(observation, () => clusterOf(2)));
  expect(lines.map(({ id, title, caveat }) => [id, spansToText(title), caveat])).toEqual(
    [1, 2].map((attempt) => [
      "timer a",
      "The job a failed: mail",
      `Attempt ${attempt} ended in the handler with Error. The job stays pending.`,
    ]),
  );
});
