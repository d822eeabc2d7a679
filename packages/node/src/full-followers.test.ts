/** Tests when a leader takes a snapshot for a follower whose disk is full. */
import type { RaftStatus } from "@raftarium/raft";
import { expect, test } from "vitest";
import { monitorFullFollowers } from "./full-followers.ts";

test.each([
  [{ diskFull: true, gettingOn: false }, [700, 100]],
  [{ diskFull: true, gettingOn: true }, []],
  [{ diskFull: false, gettingOn: false }, []],
])("for the follower %j, snapshots are taken at the state sizes %j", (peer, expected) => {
  const status = () => ({ progress: [peer] }) as unknown as RaftStatus;
  const needsSnapshot = monitorFullFollowers({ status }, 10);
  const sizes = [1000, 2000, 950, 700, 690, 1000, 700, 100];
  expect(sizes.filter((bytes) => needsSnapshot(10, bytes))).toEqual(expected);
});

test.each([
  ["is unknown", () => Number.MAX_SAFE_INTEGER, [64, 128]],
  ["shrinks a little", (interval: number) => 10_000 - interval, [64, 128]],
  ["grows", (interval: number) => 10_000 + interval, []],
])("a long wait leads to a snapshot unless the state grows: its size %s", (_, sizeAt, expected) => {
  const progress = [{ diskFull: true, gettingOn: false }];
  const status = () => ({ progress }) as unknown as RaftStatus;
  const needsSnapshot = monitorFullFollowers({ status }, 10);
  const intervals = Array.from({ length: 150 }, (_unused, at) => at + 1);
  expect(intervals.filter((interval) => needsSnapshot(10, sizeAt(interval)))).toEqual(expected);
});
