/** Tests for the actions in a node's menu. */
import type { ClusterAction } from "@raftarium/faults";
import { nodeById, type ClusterView, type LinkView } from "@raftarium/observer";
import {
  clusterOf,
  configured,
  cut,
  health,
  killed,
  link,
  links,
} from "@raftarium/observer/testing";
import { describe, expect, test } from "vitest";
import { recordedCommands, type ClusterCommands } from "../commands/types.ts";
import { mainActionNamesOf, nodeActionsOf } from "./node-actions.ts";

const THREE = [{ role: "leader", leaderId: 1, term: 2 } as const, { term: 2 }, { term: 2 }];

const view = (...faults: readonly LinkView[]): ClusterView =>
  clusterOf(THREE, [[0, links(...faults)]]);

/** Returns commands that all fail, except for the given overrides. */
function commands(overrides: Partial<ClusterCommands>): ClusterCommands {
  return { ...recordedCommands, unavailable: null, ...overrides };
}

function action(
  shown: ClusterView,
  nodeId: number,
  name: string,
  overrides: Partial<ClusterCommands> = {},
) {
  const node = nodeById(shown, nodeId);
  const found =
    node && nodeActionsOf(shown, node, commands(overrides)).find((each) => each.name === name);
  if (found === undefined) throw new Error(`expected an action ${name} of node ${nodeId}`);
  return found;
}

test("isolating a node preserves the cuts between other nodes", async () => {
  const received: ClusterAction[] = [];
  const act: ClusterCommands["act"] = (done) => {
    received.push(done);
    return Promise.resolve({ ok: true, message: "" });
  };
  await action(view(cut(1, 2), cut(2, 1)), 3, "Isolate", { act }).run();
  const links = [cut(3, 1), cut(1, 3), cut(3, 2), cut(2, 3)];
  expect(received).toEqual([{ kind: "links", links }]);
});

test("a menu first offers only the main actions that apply to the node's state", () => {
  const shown = clusterOf(THREE, [
    [2, health("paused")],
    [3, killed],
    [0, links(cut(2, 3))],
  ]);
  expect(shown.nodes.map((node) => mainActionNamesOf(shown, node))).toEqual([
    ["Crash", "Pause", "Isolate"],
    ["Crash", "Resume", "Isolate", "Reconnect"],
    ["Restart", "Isolate", "Reconnect"],
  ]);
});

describe("Reconnect", () => {
  const alone = [cut(3, 1), cut(1, 3), link(3, 2, { cut: true, delayMs: 40 }), cut(2, 3)];

  test("'Reconnect' reconnects only the node's own links and keeps their delays", async () => {
    const received: string[] = [];
    const act: ClusterCommands["act"] = (done) => {
      if (done.kind !== "links") throw new Error(`expected links, got ${done.kind}`);
      for (const { source, target, ...fault } of done.links)
        received.push(`${source}>${target} cut ${fault.cut} delay ${fault.delayMs}`);
      return Promise.resolve({ ok: true, message: "" });
    };
    const join = action(view(...alone, cut(1, 2)), 3, "Reconnect", { act });
    expect(join.reason).toBeNull();
    expect(await join.run()).toEqual({ ok: true, message: "" });
    expect(received.toSorted()).toEqual([
      "1>3 cut false delay 0",
      "2>3 cut false delay 0",
      "3>1 cut false delay 0",
      "3>2 cut false delay 40",
    ]);
  });

  test("'Reconnect' reports a rejected command", async () => {
    const act = () => Promise.resolve({ ok: false, message: "no" });
    expect(await action(view(...alone), 3, "Reconnect", { act }).run()).toMatchObject({
      ok: false,
    });
  });

  test("'Reconnect' is disabled without a cut link, and 'Isolate' for an isolated node", () => {
    expect(action(view(), 3, "Reconnect").reason).toBe("none of its links is cut");
    expect(action(view(cut(1, 2)), 3, "Reconnect").reason).toBe("none of its links is cut");
    expect(action(view(...alone), 3, "Isolate").reason).toBe("it is cut off");
  });
});

test("'Stop' requires a running node, and a leader transfers leadership first", () => {
  expect(action(view(), 1, "Stop")).toMatchObject({
    reason: null,
    hint: "hands over, then shuts down",
  });
  expect(action(view(), 2, "Stop")).toMatchObject({ reason: null, hint: "shuts down cleanly" });
  const paused = clusterOf(2, [[1, health("paused")]]);
  expect(action(paused, 1, "Stop").reason).toBe("it is paused");
});

test("a voter can be demoted and a learner promoted, but the last voter cannot be demoted", async () => {
  const shown = clusterOf(THREE, [[1, configured([1, 2], { learners: [3] }, 1, true)]]);
  const received: ClusterAction[] = [];
  const act: ClusterCommands["act"] = (done) => {
    received.push(done);
    return Promise.resolve({ ok: true, message: "" });
  };
  await action(shown, 2, "Demote to learner", { act }).run();
  await action(shown, 3, "Promote to voter", { act }).run();
  expect(received).toEqual([
    { kind: "set-voters", nodeIds: [1] },
    { kind: "set-voters", nodeIds: [1, 2, 3] },
  ]);
  const last = clusterOf(THREE, [[1, configured([1], { learners: [2, 3] }, 1, true)]]);
  expect(action(last, 1, "Demote to learner").reason).toBe("no other node votes");
  expect(action(last, 2, "Promote to voter").reason).toBeNull();
});

describe("Time out now", () => {
  test("'Time out now' warns that voters in contact with the leader will reject the pre-vote", () => {
    const { hint, successNotice, reason } = action(view(), 2, "Time out now");
    expect(reason).toBeNull();
    expect(hint).toBe("fails while a leader is active");
    expect(successNotice).toMatch(/^Node 2 asks .* node 1, the leader, will refuse/);
  });

  test.each([
    [29, "too early: voters still trust the old leader"],
    [30, ""],
  ])("%i ticks after a crashed leader's heartbeat, the hint is %j", (elapsedTicks, hint) => {
    const timer = { atUs: 0, elapsedTicks, timeoutTicks: 50, tickUs: 0 };
    const { configuration } = configured([1, 2, 3]);
    const nodes = THREE.map((node) => ({ ...node, leaderId: 1, timer, configuration }));
    expect(action(clusterOf(nodes, [[1, killed]]), 2, "Time out now").hint).toBe(hint);
  });

  test("'Time out now' shows no warning without a leader or for an isolated node", () => {
    const leaderless = clusterOf([{ term: 2 }, { term: 2 }]);
    expect(action(leaderless, 2, "Time out now").successNotice).toBe("");
    const paused = clusterOf(THREE.slice(0, 2), [[1, health("paused")]]);
    expect(action(paused, 2, "Time out now").hint).toBe("PreVote first: node 1 may still lead");
    const alone = view(cut(3, 1), cut(1, 3), cut(3, 2), cut(2, 3));
    expect(action(alone, 3, "Time out now").successNotice).toBe("");
    expect(action(view(), 1, "Time out now")).toMatchObject({ hint: "", reason: "it leads" });
  });
});
