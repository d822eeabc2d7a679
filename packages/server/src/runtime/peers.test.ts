/** Tests which peers a node stays connected to as the membership changes. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { createPeerUpdater } from "./peers.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function peersOf(...ids: number[]) {
  let current: readonly number[] = [];
  let members: readonly number[] = [];
  const peers = createPeerUpdater({
    configured: new Map(ids.map((id) => [id, `at:${id}`])),
    addressOf: () => undefined,
    setPeers: (map) => (current = [...map.keys()].toSorted((a, b) => a - b)),
    replicationTargets: () => members,
  });
  const changed = (...members: number[]) =>
    peers({ addresses: Object.fromEntries(members.map((id) => [id, `at:${id}`])) });
  return {
    peers,
    changed,
    current: () => current,
    replicateTo: (...to: number[]) => (members = to),
  };
}

test("the membership in the log overrides the configured peers", () => {
  const { changed, current } = peersOf(1, 2);
  changed(1, 3);
  expect(current()).toEqual([1, 3]);
});

test("the configured peers are dialed until the log has a membership", () => {
  const { changed, current } = peersOf(1, 2);
  changed();
  expect(current()).toEqual([1, 2]);
});

test("a removed member with an empty address is not dialed", () => {
  const { peers, current } = peersOf(1);
  peers({ addresses: { 1: "at:1", 2: "at:2", 5: "" } });
  expect(current()).toEqual([1, 2]);
});

test("a leader stays connected to a removed node for as long as it replicates to it", () => {
  const { changed, current, replicateTo } = peersOf(1, 2, 3);
  replicateTo(2, 3);
  changed(1, 2);
  expect(current()).toEqual([1, 2, 3]);
  vi.advanceTimersByTime(1000);
  expect(current()).toEqual([1, 2, 3]);
  replicateTo(2);
  vi.advanceTimersByTime(1000);
  expect(current()).toEqual([1, 2]);
  expect(vi.getTimerCount()).toBe(0);
});

test("a follower disconnects from a removed node immediately", () => {
  const { changed, current } = peersOf(1, 2, 3);
  changed(1, 2);
  expect(current()).toEqual([1, 2]);
});
