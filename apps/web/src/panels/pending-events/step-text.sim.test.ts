/** Tests the announcements of the steps of a simulated cluster. */
import type { ClusterAction } from "@raftarium/faults";
import { SessionDriver } from "@raftarium/sim-cluster/testing";
import { expect, test } from "vitest";
import { createUiRecording } from "../../state/recording.ts";
import { describeEventsSince } from "./step-text.ts";

function start() {
  const [driver, recording] = [new SessionDriver(), createUiRecording()];
  const act = (action: ClusterAction, seconds = 0): string => {
    const { version } = recording.view();
    driver.send({ kind: "act", id: 1, action });
    for (const message of driver.wait(seconds).received.splice(0))
      if (message.kind === "observations")
        for (const each of message.observations) recording.append(each);
    return describeEventsSince(recording, version);
  };
  driver.begin({ seed: 42, nodeCount: 3, actions: [] }, "leader", { speed: 1, frozen: false });
  const leaderId = driver.session.cluster!.leaderId!;
  return { driver, act, leaderId };
}

test("the steps tell when a candidate begins to wait for its slow disk, and when the write ends", () => {
  const { driver, act, leaderId } = start();
  const nodeId = leaderId === 1 ? 2 : 1;
  act({ kind: "disk", nodeId, disk: { delayMs: 20, fail: false, full: false } }, 1);
  driver.send({ kind: "speed", speed: { speed: 1, frozen: true } });
  act({ kind: "transfer-leadership", nodeId });
  const steps = Array.from({ length: 20 }, () => act({ kind: "step", step: { what: "next" } }));
  expect(steps.filter((text) => text.includes("holds back its campaign"))).toEqual([
    expect.stringContaining(`Node ${nodeId} became a candidate for term 2`),
  ]);
  expect(steps).toContain(`Node ${nodeId} finished a write to disk.`);
});

test("the steps give the reasons why a stale node gets no vote and rejects an append", () => {
  const { driver, act, leaderId } = start();
  const [staleId, voterId] = [1, 2, 3].filter((nodeId) => nodeId !== leaderId) as [number, number];
  act({ kind: "crash", nodeId: staleId }, 1);
  const put = { key: "k", value: "v", serializable: false, once: false, timeoutMs: 900 };
  act(
    { kind: "request", request: { ...put, operation: "put", nodeId: leaderId, requestId: "1" } },
    1,
  );
  act({ kind: "crash", nodeId: leaderId }, 2);
  driver.send({ kind: "speed", speed: { speed: 1, frozen: true } });
  act({ kind: "restart", nodeId: staleId });
  const steps = [act({ kind: "step", step: { what: "fire-timer", nodeId: staleId } })];
  while (steps.length < 40) steps.push(act({ kind: "step", step: { what: "next" } }));
  expect(steps.join(" ")).toContain(`node ${voterId} refused, because it had a newer log.`);
  expect(steps.join(" ")).toContain(
    `Node ${staleId} rejects AppendEntries with prevLogIndex 3: the request continues from the leader's entry 3, which this follower lacks (its log ends at index 2).`,
  );
  expect(steps).not.toContain("");
});
