/** Tests when a leader logs that its writes commit too slowly. */
import type { RaftStatus } from "@raftarium/node";
import { expect, test } from "vitest";
import { createReplicationLog } from "./replication-log.ts";

test.each([
  ["leader", 6, true, [5, 65]],
  ["leader", 4, true, []],
  ["leader", 6, false, []],
  ["follower", 6, true, []],
])(
  "a %s whose commits take %i s, with responding peers: %s, warns at the seconds %j",
  (role, delay, recentlyActive, expected) => {
    const warned: number[] = [];
    let second = 0;
    const poll = createReplicationLog({ warn: () => void warned.push(second) }, 5000);
    for (; second < 70; second += 1) {
      const commitIndex = 100 + second - delay;
      const progress = [{ nodeId: 2, matchIndex: commitIndex, recentlyActive }];
      const status = { role, lastIndex: 100 + second, commitIndex, progress };
      poll(status as unknown as RaftStatus, 1000 * second);
    }
    expect(warned).toEqual(expected);
  },
);
