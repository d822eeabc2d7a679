/** Tests for action recording, replay and the autopilot. */
import {
  REQUEST_DEFAULTS,
  COMMAND_SUCCEEDED,
  recordedCommands,
  type ClusterCommands,
} from "../../commands/types.ts";
import { DEFAULT_TIMING, type ClusterAction } from "@raftarium/faults";
import { expect, test, vi } from "vitest";
import { clusterOf, killed } from "@raftarium/observer/testing";
import { autopilotPauseMs, nextAutopilotAction } from "./autopilot.ts";
import { createActionRecorder, withRecording } from "../../commands/action-recorder.ts";
import { replayRecordedActions } from "./replay.ts";

const crash: ClusterAction = { kind: "crash", nodeId: 1 };
const step: ClusterAction = { kind: "step", step: { what: "next" } };

/** Returns fake commands that append each call to `done` and reject one kind of action. */
function fakeCommands(
  done: string[],
  rejectedKind: ClusterAction["kind"] | null = null,
): ClusterCommands {
  const note = (name: string) => {
    done.push(name);
    return Promise.resolve(COMMAND_SUCCEEDED);
  };
  return {
    ...recordedCommands,
    act: ({ kind }) =>
      kind === rejectedKind ? Promise.resolve({ ok: false, message: "no" }) : note(kind),
    freeze: () => note("freeze"),
    thaw: () => note("thaw"),
  };
}

test("actions are recorded in cluster time relative to the first action, and rejected actions are omitted", async () => {
  const recorder = createActionRecorder();
  recorder.setSpeed(0.5, 1000);
  recorder.record(crash, 5000);
  recorder.record(step, 7000);
  recorder.setSpeed(0, 8000);
  recorder.record(crash, 60_000);
  expect(recorder.actions.get().map(({ atUs }) => atUs)).toEqual([0, 1_000_000, 1_500_000]);

  const other = createActionRecorder();
  const commands = withRecording(fakeCommands([], "pause"), other);
  await commands.act({ kind: "pause", nodeId: 1 });
  await commands.act(crash);
  const request = { ...REQUEST_DEFAULTS, operation: "get", key: "k", requestId: "r" } as const;
  await commands.sendRequest(request, new AbortController().signal);
  expect(other.actions.get().map(({ action }) => action)).toEqual([
    crash,
    { kind: "request", request },
  ]);
});

test("the recorder keeps the nodes from before the first action", async () => {
  const recorder = createActionRecorder();
  recorder.setNodeIds([1, 2, 3]);
  const added = withRecording(fakeCommands([]), recorder).act({ kind: "add-node" });
  recorder.setNodeIds([1, 2, 3, 4]);
  await added;
  expect(recorder.initialNodeIds()).toEqual([1, 2, 3]);
});

/** Replays actions on three nodes, of which node 2 leads. */
function replay(
  list: readonly ClusterAction[],
  commands: ClusterCommands,
  { nodeCount = 3, signal = new AbortController().signal } = {},
): Promise<string> {
  const actions = list.map((action, at) => ({ atUs: at * 1000, action }));
  const view = { ...clusterOf([{}, { role: "leader" }, {}]), speed: 1 };
  return replayRecordedActions({ actions, nodeCount }, commands, () => view, signal);
}

test("replay runs actions in order and freezes the cluster around step actions", async () => {
  const done: string[] = [];
  const summary = await replay([crash, step, step, { kind: "heal" }], fakeCommands(done, "heal"));
  expect(done).toEqual(["crash", "freeze", "step", "step", "thaw"]);
  expect(summary).toBe("3 of 4 actions were replayed. no");
});

test("only an action that was aimed at the leader changes the nodes of a replay", async () => {
  const act = vi.fn<ClusterCommands["act"]>(async () => COMMAND_SUCCEEDED);
  const partition = { kind: "partition", groups: [[1], [2, 3]] } as const;
  const list = [partition, { kind: "crash", nodeId: 1, leaderId: 1 } as const, partition];
  expect(await replay(list, { ...recordedCommands, act }, { nodeCount: 5 })).toMatch(
    /began with 5 nodes, but the replay with 3\. Node 2 was the leader instead of node 1/,
  );
  expect(act.mock.calls.flat()).toMatchObject([
    partition,
    { nodeId: 2 },
    { groups: [[2], [1, 3]] },
  ]);
});

test("a replay stops during an action that hangs, and counts only what succeeded", async () => {
  const stop = new AbortController();
  const act: ClusterCommands["act"] = ({ kind }) =>
    kind === "add-node"
      ? new Promise(() => stop.abort())
      : Promise.resolve({ ok: kind === "crash", message: "no" });
  const request = { ...REQUEST_DEFAULTS, operation: "get", key: "k", requestId: "r" } as const;
  const list = [crash, { kind: "request", request }, { kind: "add-node" }, crash] as const;
  expect(await replay(list, { ...recordedCommands, act }, stop)).toBe(
    "The replay was stopped. 1 of 4 actions were replayed. no",
  );
});

test("the autopilot injects a fault only if a majority would remain, and repairs otherwise", () => {
  const nodes = [{ role: "leader", term: 1 } as const, {}, {}, {}, {}];
  const rng = () => 0.1;
  expect(nextAutopilotAction(clusterOf(nodes), rng)).toEqual({ kind: "crash", nodeId: 1 });
  const twoLeft = clusterOf(nodes, [
    [4, killed],
    [5, killed],
  ]);
  for (const sample of [0, 0.3, 0.6, 0.9]) {
    expect(nextAutopilotAction(twoLeft, () => sample)).toMatchObject({ kind: "restart" });
  }
});

test("the autopilot treats a node with a full disk as faulty and repairs it", () => {
  const disk = { delayMs: 0, fail: false, full: true };
  const nodes = [{ role: "leader", term: 1 } as const, {}, {}];
  const view = clusterOf(nodes, [[2, { kind: "disk-changed", disk }]]);
  for (const sample of [0, 0.3, 0.6, 0.9]) {
    expect(nextAutopilotAction(view, () => sample)).toMatchObject({ kind: "disk", nodeId: 2 });
  }
});

test.each([1, 0.05, 0.001])(
  "at speed %d, a fault of the autopilot outlasts every election timer",
  (speed) => {
    const clusterMs = autopilotPauseMs({ ...clusterOf(3), speed }) * speed;
    expect(clusterMs).toBeGreaterThan(DEFAULT_TIMING.electionTimeoutMaxMs);
  },
);
