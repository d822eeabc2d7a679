/** Tests which observations of a simulated cluster keep the animation at its full frame rate. */
import { SessionDriver } from "@raftarium/sim-cluster/testing";
import { expect, test } from "vitest";
import { createTimeline } from "./timeline.ts";

test("a read and a fault count as activity, but heartbeats do not, even to a crashed node", () => {
  const [driver, timeline] = [new SessionDriver(), createTimeline()];
  const isActive = (): boolean => {
    const count = timeline.activityCount();
    for (const message of driver.wait(20).received.splice(0))
      if (message.kind === "observations") timeline.push(message.observations, 0);
    return timeline.activityCount() > count;
  };
  driver.begin({ seed: 42, nodeCount: 3, actions: [] }, "leader", { speed: 0.05, frozen: false });
  expect([isActive(), isActive()]).toEqual([true, false]);
  const nodeId = (driver.session.cluster!.leaderId! % 3) + 1;
  const read = { key: "k", value: "", serializable: true, once: false, timeoutMs: 900, nodeId };
  driver.send({ kind: "ask", id: 1, request: { ...read, operation: "get", requestId: "page-1" } });
  expect([isActive(), isActive()]).toEqual([true, false]);
  driver.send({ kind: "act", id: 2, action: { kind: "crash", nodeId } });
  expect([isActive(), isActive()]).toEqual([true, false]);
});
