/** Tests the log lines about unreachable peers and a missing leader. */
import type { NodeId, RaftStatus } from "@raftarium/node";
import { beforeEach, expect, test } from "vitest";
import { createConnectivityLog, describeQuorum } from "./connectivity-log.ts";
import { createScriptedNode } from "../testing/scripted-node.ts";

const STEP_MS = 50;
const REFUSED = "connection refused";

let lines: string[];
let reasons: Map<NodeId, string | null>;
let status: RaftStatus;
let nowMs: number;
let update: ReturnType<typeof createConnectivityLog>;

beforeEach(() => {
  lines = [];
  reasons = new Map([2, 3].map((id) => [id, null]));
  status = createScriptedNode(1).api.status();
  const write = (first: unknown, text?: string): void =>
    void lines.push(text === undefined ? String(first) : `${text} ${JSON.stringify(first)}`);
  const log = { info: write, warn: write };
  nowMs = 0;
  update = createConnectivityLog(log, { electionTimeoutMaxMs: 600 }, () => reasons);
});

/** Advances the time, and returns the lines that were logged meanwhile. */
function pass(seconds: number): string[] {
  const before = lines.length;
  for (let ms = 0; ms < seconds * 1000; ms += STEP_MS) update(status, (nowMs += STEP_MS));
  return lines.slice(before);
}

test("an unreachable peer is logged after a grace period, then every minute, when the reason changes and when it recovers", () => {
  expect(pass(5)).toEqual([]);
  reasons.set(2, REFUSED);
  expect(pass(1)).toEqual([]);
  reasons.set(2, null);
  expect(pass(5)).toEqual([]);
  reasons.set(2, REFUSED);
  expect(pass(30)).toEqual([`cannot reach a peer {"peerId":2,"reason":"${REFUSED}"}`]);
  expect(pass(60)).toHaveLength(1);
  reasons.set(2, "no answer");
  expect(pass(30)).toEqual(['cannot reach a peer {"peerId":2,"reason":"no answer"}']);
  reasons.set(2, null);
  expect(pass(30)).toEqual(['a peer is reachable again {"peerId":2}']);
});

test("log lines about a peer are rate-limited even if the reason keeps changing", () => {
  for (let second = 0; second < 60; second += 1) {
    reasons.set(2, second % 2 === 0 ? REFUSED : "no answer");
    pass(1);
  }
  expect(lines.length).toBeGreaterThan(1);
  expect(lines.length).toBeLessThanOrEqual(7);
});

test("a peer that was removed is no longer logged", () => {
  reasons.set(2, REFUSED);
  pass(5);
  reasons.delete(2);
  expect(pass(70)).toEqual([]);
});

test("a voter that has been without a leader for a long time logs the reachable voters once a minute", () => {
  reasons.set(2, REFUSED).set(3, "no answer");
  const noLeader = (): string[] => lines.filter((line) => line.startsWith("no leader"));
  pass(20);
  expect(noLeader()).toEqual([]);
  status = { ...status, role: "follower", leaderId: null };
  pass(4);
  expect(noLeader()).toEqual([]);
  pass(3);
  expect(noLeader()).toEqual([
    `no leader for 5 s: can reach 1 of 3 voters (itself); 2 are needed; node 2: ${REFUSED}; node 3: no answer`,
  ]);
  pass(60);
  expect(noLeader()).toHaveLength(2);
  expect(noLeader()[1]).toContain(
    "2 are needed (if the others are permanently lost, see --recover); node 2",
  );
  const learner = { ...status.configuration, voters: [2, 3], learners: [1] };
  status = { ...status, configuration: learner };
  pass(120);
  expect(noLeader()).toHaveLength(2);
});

test("describeQuorum reports the half of a joint configuration that lacks a quorum, if any", () => {
  const unreachable = new Map([2, 3, 4, 5].map((id) => [id, id > 3 ? REFUSED : null]));
  const joint = { voters: [1, 2, 3], votersOutgoing: [1, 4, 5] };
  expect(describeQuorum(1, joint, unreachable)).toBe(
    `can reach 1 of 3 voters (itself); 2 are needed; node 4: ${REFUSED}; node 5: ${REFUSED}`,
  );
  const one = { voters: [1, 2, 4, 6], votersOutgoing: [] };
  expect(describeQuorum(1, one, unreachable)).toBe(
    `can reach 2 of 4 voters (itself, node 2); 3 are needed; node 4: ${REFUSED}; node 6: unknown to this node`,
  );
  const enough = { voters: [1, 2, 4], votersOutgoing: [] };
  expect(describeQuorum(1, enough, unreachable)).toMatch(
    /^can reach 2 of 3 .* may follow a leader/,
  );
});

test("a node without a leader logs why it refuses a voter that has returned to an old address", () => {
  const configuration = { ...status.configuration, addresses: { 3: "c:1" } };
  status = { ...status, leaderId: null, configuration, returnedVoters: [3] };
  expect(pass(30).at(-1)).toMatch(/^refusing to vote for node 3: .* c:1, .* unused .*--force-move/);
});
