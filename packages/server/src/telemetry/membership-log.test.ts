/** Tests the log lines about leader and membership changes. */
import { expect, test } from "vitest";
import { membershipOf } from "@raftarium/node";
import { createMembershipLog } from "./membership-log.ts";

type Status = Parameters<ReturnType<typeof createMembershipLog>>[0];

const ADDRESSES = { 1: "a:1", 2: "a:2", 3: "a:3" };
const FOLLOWER: Status = {
  id: 3,
  role: "follower",
  term: 1,
  leaderId: null,
  configuration: { voters: [1, 2, 3], votersOutgoing: [], learners: [], addresses: ADDRESSES },
  configurationIndex: 5,
  commitIndex: 5,
};

function without(id: number, status: Partial<Status> = {}): Status {
  const voters = [1, 2, 3].filter((voter) => voter !== id);
  // The configuration keeps a removed member's id, with an empty address.
  const addresses = { ...ADDRESSES, [id]: "" };
  return {
    ...FOLLOWER,
    configuration: { voters, votersOutgoing: [], learners: [], addresses },
    ...status,
  };
}

test("an excluded node logs the reason and how to rejoin", () => {
  const [line] = logged({ ...FOLLOWER, exclusion: "forgotten" });
  expect(line).toContain("warn is excluded: the cluster knows node 3 by another data directory");
  expect(line).toContain("raftarium client member remove 3");
});

/** Passes the statuses to a new log in order, and returns its lines as `level message {fields}`. */
function logged(...statuses: readonly Status[]): string[] {
  const lines: string[] = [];
  const write = (level: string) => (first: object | string, message?: string) =>
    void lines.push(
      typeof first === "string"
        ? `${level} ${first}`
        : `${level} ${message} ${JSON.stringify(first)}`,
    );
  const update = createMembershipLog({ info: write("info"), warn: write("warn") } as never);
  for (const status of statuses) update(status);
  return lines;
}

test("one line is logged for each change of the leader or its term, and none otherwise", () => {
  const following = { ...FOLLOWER, leaderId: 2 };
  const leading = { ...FOLLOWER, role: "leader", term: 4, leaderId: 3 } as const;
  const lines = logged(
    FOLLOWER,
    following,
    following,
    { ...FOLLOWER, term: 2 },
    { ...FOLLOWER, term: 3 },
    leading,
    { ...leading, commitIndex: 9 },
    { ...following, term: 5 },
    { ...following, term: 6 },
  );
  expect(lines).toEqual([
    'info following a leader {"term":1,"leaderId":2}',
    'info lost the leader {"term":2}',
    'info became leader {"term":4}',
    'info following a leader {"term":5,"leaderId":2}',
    'info following a leader {"term":6,"leaderId":2}',
  ]);
});

test("a removed node logs its removal once, including after a restart", () => {
  const removed = without(3);
  const line =
    "warn was removed from the cluster; stop it, and keep its data until you know that the cluster is healthy";
  expect(logged(FOLLOWER, removed, removed)).toEqual([line]);
  expect(logged(removed)).toEqual([line]);
});

test("a joining node logs when it becomes a learner and when it becomes a voter", () => {
  const empty = { voters: [], votersOutgoing: [], learners: [], addresses: {} };
  const others = { ...FOLLOWER.configuration, addresses: ADDRESSES };
  const joined = { ...others, addresses: { ...ADDRESSES, 4: "a:4" } };
  const newcomer = { ...FOLLOWER, id: 4, leaderId: 1 };
  const lines = logged(
    { ...newcomer, leaderId: null, configuration: empty },
    // The node first receives older cluster configurations, which do not include it yet.
    { ...newcomer, configuration: others },
    { ...newcomer, role: "learner", configuration: { ...joined, learners: [4] } },
    { ...newcomer, configuration: { ...joined, voters: [1, 2, 3, 4] } },
  );
  expect(lines).toEqual([
    "info waiting to be added to a cluster",
    'info following a leader {"term":1,"leaderId":1}',
    "info became a learner, which has no vote",
    "info became a voter",
  ]);
});

test("a node counts as removed only once its removal is committed", () => {
  expect(membershipOf(without(3))).toBe("removed");
  // Another leader may still undo an uncommitted removal.
  expect(membershipOf(without(3, { commitIndex: 4 }))).toBe("voter");
  // A leader that was removed stays a voter until it steps down.
  expect(membershipOf(without(3, { role: "leader", leaderId: 3 }))).toBe("voter");
  const joint = { voters: [1, 2], votersOutgoing: [1, 2, 3], learners: [], addresses: ADDRESSES };
  expect(membershipOf({ ...FOLLOWER, configuration: joint })).toBe("voter");
  // This node was removed, and a member with a higher id exists.
  expect(membershipOf(without(2, { id: 2 }))).toBe("removed");
});
