/** Tests that a step is announced only after the page has rendered its effects. */
import { ObservedCluster } from "@raftarium/sim-cluster/testing";
import { expect, onTestFinished, test, vi } from "vitest";
import { announcementStore } from "../../state/announcements.ts";
import { createTimeline } from "../../state/timeline.ts";
import { followSteps } from "./use-step-announcements.ts";

// This module reads the page's window when it loads.
vi.mock("../../state/ui.ts", () => ({}));

test("an earlier announcement's timer does not speak events before the frame that shows them", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const { cluster, observations, leaderId } = new ObservedCluster(1, 3).run(1);
  const timeline = createTimeline();
  onTestFinished(followSteps(timeline, true));
  cluster.emitSpeed(1, true);
  timeline.begin(observations.splice(0), 0, null);
  await vi.dynamicImportSettled();

  // The timer that the frozen cluster has started expires between the crash and the next frame.
  cluster.act({ kind: "crash", nodeId: leaderId });
  timeline.push(observations.splice(0), 0);
  vi.runAllTimers();
  expect(announcementStore.get().text).toBe("");

  timeline.frame(1000);
  await vi.dynamicImportSettled();
  vi.runAllTimers();
  expect(announcementStore.get().text).toContain(`Node ${leaderId} was killed`);
});
