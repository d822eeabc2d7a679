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
