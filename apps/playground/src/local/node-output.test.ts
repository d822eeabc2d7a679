/** Tests which failures of timers, and how much of the nodes' output, reach the terminal. */
import { EMPTY_VIEW, type Observation } from "@raftarium/observer";
import { expect, test, vi } from "vitest";
import { reportFailingTimers, withOutput } from "./node-output.ts";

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

test("a node's output is dropped only while the terminal has a backlog", () => {
  using backlog = vi.spyOn(process.stderr, "writableLength", "get");
  const report = vi.fn();
  const { onOutput } = withOutput({ nodeId: 1, args: [] } as never, {} as never, report);
  for (const bytes of [2 ** 20, 0]) {
    backlog.mockReturnValue(bytes);
    onOutput!(`behind ${bytes} bytes`);
  }
  expect(report.mock.calls).toEqual([["[node 1] behind 0 bytes"]]);
});
