/** Tests that the faults of a busy leader's runs occur while its next batch is waiting. */
import { startRaftNode } from "@raftarium/node";
import { expect, test } from "vitest";
import { overridesForBusyLeader } from "./busy-leader.ts";
import { simulate } from "./simulation.ts";

/** Returns a `startRaftNode` that records what happens to a node while a batch waits. */
function recordingStart(events: Set<string>): typeof startRaftNode {
  return (options, ports, ready) => {
    let isWaiting = false;
    const record = (event: string) => isWaiting && events.add(event);
    const linger = (delayUs: number, task: () => void) => {
      const cancel = ports.scheduler.linger!(delayUs, task)!;
      isWaiting = true;
      return () => {
        isWaiting = false;
        cancel();
      };
    };
    const createRaft: typeof ports.createRaft = (raftOptions) => {
      const raft = ports.createRaft!(raftOptions);
      const step = raft.step.bind(raft);
      raft.step = (input) => {
        record(input.kind);
        return step(input);
      };
      return raft;
    };
    const scheduler = { ...ports.scheduler, linger };
    startRaftNode(options, { ...ports, scheduler, createRaft }, (node) => {
      const stop = node.stop.bind(node);
      node.stop = () => {
        record("stop");
        stop();
      };
      ready(node);
    });
  };
}

test("transfers, membership changes, full disks and shutdowns meet a waiting batch", () => {
  const wanted = ["transfer-leadership", "change-configuration", "disk-space", "stop"];
  const events = new Set<string>();
  const sabotage = { startRaftNode: recordingStart(events) };
  const overrides = overridesForBusyLeader();
  for (let seed = 1; seed <= 100 && !wanted.every((event) => events.has(event)); seed += 1) {
    expect(simulate({ seed, nodeCount: 3, seconds: 10, overrides, sabotage }).violation).toBeNull();
  }
  expect([...events]).toEqual(expect.arrayContaining(wanted));
});
