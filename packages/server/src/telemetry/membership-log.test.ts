import { expect, test } from "vitest";
import { createMembershipLog, membershipOf } from "./membership-log.ts";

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
  // The highest id is remembered.
  const addresses = { ...ADDRESSES, [id]: "" };
  return {
    ...FOLLOWER,
    configuration: { voters, votersOutgoing: [], learners: [], addresses },
    ...status,
  };
}

test("who takes no part says why, and the way back", () => {
  const [line] = logged({ ...FOLLOWER, exclusion: "forgotten" });
  expect(line).toContain("warn takes no part: the cluster knows node 3 by another data directory");
  expect(line).toContain("raft-client member remove 3");
});

/** What is logged of these, one after the other: as `level message {fields}`. */
function logged(...statuses: readonly Status[]): string[] {
  const lines: string[] = [];
  const write = (level: string) => (first: object | string, message?: string) =>
    void lines.push(
      typeof first === "string"
        ? `${level} ${first}`
        : `${level} ${message} ${JSON.stringify(first)}`,
    );
  const look = createMembershipLog({ info: write("info"), warn: write("warn") } as never);
  for (const status of statuses) look(status);
  return lines;
}

test("one line for each change of the leader or its term, none for a look at the same", () => {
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
    'info follows a leader {"term":1,"leaderId":2}',
    'info has no leader {"term":2}',
    'info became leader {"term":4}',
    'info follows a leader {"term":5,"leaderId":2}',
    'info follows a leader {"term":6,"leaderId":2}',
  ]);
});

test("a removed node says so once, also when it is started again", () => {
  const removed = without(3);
  const line = "warn was removed from the cluster; it can be ended, and its data deleted";
  expect(logged(FOLLOWER, removed, removed)).toEqual([line]);
  expect(logged(removed)).toEqual([line]);
});

test("who is added says when it learns, and when it votes", () => {
  const nobody = { voters: [], votersOutgoing: [], learners: [], addresses: {} };
  const others = { ...FOLLOWER.configuration, addresses: ADDRESSES };
  const joined = { ...others, addresses: { ...ADDRESSES, 4: "a:4" } };
  const newcomer = { ...FOLLOWER, id: 4, leaderId: 1 };
  const lines = logged(
    { ...newcomer, leaderId: null, configuration: nobody },
    // It hears of the past first, of itself later.
    { ...newcomer, configuration: others },
    { ...newcomer, role: "learner", configuration: { ...joined, learners: [4] } },
    { ...newcomer, configuration: { ...joined, voters: [1, 2, 3, 4] } },
  );
  expect(lines).toEqual([
    "info waits to be added to a cluster",
    'info follows a leader {"term":1,"leaderId":1}',
    "info is a learner: it has no vote",
    "info votes from now on",
  ]);
});

test("nobody is removed before that is certain", () => {
  expect(membershipOf(without(3))).toBe("removed");
  // Another leader may take it back.
  expect(membershipOf(without(3, { commitIndex: 4 }))).toBe("voter");
  // It leads until all have agreed, and hands over then.
  expect(membershipOf(without(3, { role: "leader", leaderId: 3 }))).toBe("voter");
  const joint = { voters: [1, 2], votersOutgoing: [1, 2, 3], learners: [], addresses: ADDRESSES };
  expect(membershipOf({ ...FOLLOWER, configuration: joint })).toBe("voter");
  // Removed, and others came since.
  expect(membershipOf(without(2, { id: 2 }))).toBe("removed");
});
