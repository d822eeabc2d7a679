/** Tests for action recording, replay and the autopilot. */
import {
  REQUEST_DEFAULTS,
  COMMAND_SUCCEEDED,
  recordedCommands,
  type ClusterCommands,
} from "../../commands/types.ts";
import { DEFAULT_TIMING, type ClusterAction } from "@raftarium/faults";
import { expect, test } from "vitest";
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

test("replay runs actions in order and freezes the cluster around step actions", async () => {
  const done: string[] = [];
  const actions = [crash, step, step, { kind: "heal" } as const].map((action, at) => ({
    atUs: at * 1000,
    action,
  }));
  const pace = () => ({ speed: 1, frozen: false });
  const rejections = await replayRecordedActions(
    actions,
    fakeCommands(done, "heal"),
    pace,
    new AbortController().signal,
  );
  expect(done).toEqual(["crash", "freeze", "step", "step", "thaw"]);
  expect(rejections).toEqual(["no"]);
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
