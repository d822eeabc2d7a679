/** Tests how the membership in a node's log decides whether the node may answer from its store. */
import { createKv, encodeCommand } from "@raftarium/kv";
import type { Configuration } from "@raftarium/node";
import { expect, test } from "vitest";
import { AuthTracker } from "./tracker.ts";

const CHANGE_INDEX = 4;
const CHANGE = encodeCommand({ kind: "users", action: "enable" });

function members(voters: number[], addresses = {}): Configuration {
  return { voters, votersOutgoing: [], learners: [], addresses };
}

/** Tracks node 2, whose log has an auth change at `CHANGE_INDEX`. */
function track(active: Configuration, committed: Configuration, configurationIndex: number) {
  const state = {
    id: 2,
    appliedIndex: 3,
    commitIndex: 3,
    configuration: active,
    configurationIndex,
  };
  const node = {
    basicStatus: () => state,
    status: () => state,
    configuration: () => committed,
    follow: () => () => {},
    findLastUnapplied: (matches: (command: Uint8Array) => boolean, throughIndex: number) =>
      throughIndex >= CHANGE_INDEX && matches(CHANGE) ? CHANGE_INDEX : 0,
  };
  return { state, tracker: new AuthTracker({ machine: createKv(), node: node as never }) };
}

test("a joining node waits for an auth change before its addition, even if neither is known to be committed", () => {
  expect(track(members([1, 2]), members([1]), 5).tracker.isReady).toBe(false);
});

test("a member does not wait for an uncommitted auth change before another node's addition", () => {
  expect(track(members([1, 2, 3]), members([1, 2]), 5).tracker.isReady).toBe(true);
});

test("a removed node does not count as joining", () => {
  const removed = members([1], { 2: "" });
  expect(track(removed, removed, 2).tracker.isReady).toBe(true);
});

test("a node whose file lists it as a founder waits once its log shows that it is joining", () => {
  const { state, tracker } = track(members([1, 2]), members([1, 2]), 0);
  expect(tracker.isReady).toBe(true);
  Object.assign(state, { configuration: members([1]), configurationIndex: 2 });
  tracker.refresh();
  expect(tracker.isReady).toBe(false);
});
