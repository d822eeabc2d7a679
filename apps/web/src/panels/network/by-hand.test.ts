/** Tests for action recording, replay and the autopilot. */
import { ANY_REQUEST, DONE, recordedCommands, type Commands } from "../../commands/types.ts";
import type { ClusterAction } from "@raftarium/faults";
import { expect, test } from "vitest";
import { clusterOf, killed } from "@raftarium/observer/testing";
import { nextAction } from "./autopilot.ts";
import { createDiary, noting } from "../../commands/diary.ts";
import { replay } from "./replay.ts";

const crash: ClusterAction = { kind: "crash", nodeId: 1 };
const step: ClusterAction = { kind: "step", step: { what: "next" } };

/** Returns fake commands that append each call to `done` and reject one kind of action. */
function obliging(done: string[], refuses: ClusterAction["kind"] | null = null): Commands {
  const note = (what: string) => {
    done.push(what);
    return Promise.resolve(DONE);
  };
  return {
    ...recordedCommands,
    act: ({ kind }) =>
      kind === refuses ? Promise.resolve({ ok: false, message: "no" }) : note(kind),
    freeze: () => note("freeze"),
    thaw: () => note("thaw"),
  };
}

test("actions are recorded in cluster time relative to the first, and rejected ones are omitted", async () => {
  const diary = createDiary();
  diary.pace(0.5, 1000);
  diary.note(crash, 5000);
  diary.note(step, 7000);
  diary.pace(0, 8000);
  diary.note(crash, 60_000);
  expect(diary.actions.get().map(({ atUs }) => atUs)).toEqual([0, 1_000_000, 1_500_000]);

  const other = createDiary();
  const commands = noting(obliging([], "pause"), other);
  await commands.act({ kind: "pause", nodeId: 1 });
  await commands.act(crash);
  const request = { ...ANY_REQUEST, operation: "get", key: "k", requestId: "r" } as const;
  await commands.ask(request, new AbortController().signal);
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
  const refused = await replay(actions, obliging(done, "heal"), pace, new AbortController().signal);
  expect(done).toEqual(["crash", "freeze", "step", "step", "thaw"]);
  expect(refused).toEqual(["no"]);
});

test("the autopilot injects a fault only if a majority would remain, and repairs otherwise", () => {
  const nodes = [{ role: "leader", term: 1 } as const, {}, {}, {}, {}];
  const chance = () => 0.1;
  expect(nextAction(clusterOf(nodes), chance)).toEqual({ kind: "crash", nodeId: 1 });
  const twoLeft = clusterOf(nodes, [
    [4, killed],
    [5, killed],
  ]);
  for (const drawn of [0, 0.3, 0.6, 0.9]) {
    expect(nextAction(twoLeft, () => drawn)).toMatchObject({ kind: "restart" });
  }
});

test("the autopilot treats a node with a full disk as faulty and repairs it", () => {
  const disk = { delayMs: 0, fail: false, full: true };
  const nodes = [{ role: "leader", term: 1 } as const, {}, {}];
  const view = clusterOf(nodes, [[2, { kind: "disk-changed", disk }]]);
  for (const drawn of [0, 0.3, 0.6, 0.9]) {
    expect(nextAction(view, () => drawn)).toMatchObject({ kind: "disk", nodeId: 2 });
  }
});
