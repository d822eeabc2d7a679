/** Tests that a follower's lastApplied rises in the step that says so. */
import { nodeById } from "@raftarium/observer";
import { expect, test } from "vitest";
import { WalkthroughRun } from "../testing/walkthrough-run.ts";

test("a repaired follower has not applied the entries in the step that stores them", () => {
  const run = new WalkthroughRun();
  const [leaderId = 0, nodeId = 0] = run.nodeIds;
  run.act({ kind: "crash", nodeId }).ask("put", leaderId).wait(0.3);
  const { steps } = run
    .act({ kind: "restart", nodeId })
    .wait(1)
    .replay(/caught up/);
  const states = steps.map(({ rule, view }) => [rule, nodeById(view, nodeId)!.appliedIndex === 3]);
  expect(states.slice(-2)).toEqual([
    ["consistency-check", false],
    ["apply", true],
  ]);
});

test("an added node has the snapshot's state in the step that installs it", () => {
  const run = new WalkthroughRun();
  const nodeId = run.leaderId!;
  run.ask("put", nodeId).wait(0.3).act({ kind: "snapshot", nodeId }).wait(0.2);
  const { steps } = run.act({ kind: "add-node" }).wait(2).replay(/voter/);
  const { view } = steps.find(({ code }) => code === "install-snapshot")!;
  expect(nodeById(view, 6)).toMatchObject({ snapshotIndex: 3, appliedIndex: 3 });
});
