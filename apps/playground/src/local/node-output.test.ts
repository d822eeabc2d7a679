/** Tests which failures of timers reach the terminal. */
import { EMPTY_VIEW, type Observation } from "@raftarium/observer";
import { expect, test } from "vitest";
import { reportFailingTimers } from "./node-output.ts";

test("a timer's error is printed once, until the timer succeeds or throws another", () => {
  const timer = {
    kind: "timer-fired",
    index: 1,
    key: "t",
    command: "",
    returned: "",
    isLastReported: false,
  } as const;
  const observations = ["", "A", "A", "B", "", "B"].map((error, sequence): Observation => ({
    nodeId: 1,
    incarnation: 1,
    sequence,
    timeUs: 0,
    body: { ...timer, error },
  }));
  const reports: string[] = [];
  reportFailingTimers({ onChange: (listener) => listener(EMPTY_VIEW, observations) }, (text) =>
    reports.push(text),
  );
  expect(reports.map((text) => /timer t threw (\w)/.exec(text)?.[1])).toEqual(["A", "B", "B"]);
});
