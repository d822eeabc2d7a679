/** Tests that the story tells a job from a timer, and a failure from a success. */
import { clusterOf, stampObservations } from "@raftarium/observer/testing";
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
  const line = new TimerLines().take(fired!, () => clusterOf(1))!;
  expect([spansToText(line.title), line.caveat]).toEqual([title, expect.stringMatching(caveat)]);
});
